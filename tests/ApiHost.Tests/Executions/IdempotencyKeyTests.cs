using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Executions;

[Collection(ApiCollection.Name)]
public sealed class IdempotencyKeyTests(ApiFixture fixture)
{
    private const string BasePath = "/api/v1/executions";

    [Fact]
    public async Task A02_CreateSession_ConcurrentRequestsWithSameKey_CreateOneSession()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        var client = tenant.Operator;
        var responses = await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => client.PostAsync(BasePath, CreateStartRequest("INC-1"), ("Idempotency-Key", "key-1"))));
        responses.Select(a => a.Status).Distinct().ShouldBe([201]);
        responses.Select(a => a["session_id"].GetInt64()).Distinct().Count().ShouldBe(1);
        responses.Count(a => !a.Headers.ContainsKey("Idempotent-Replayed")).ShouldBe(1);
        foreach (var replay in responses.Where(a => a.Headers.ContainsKey("Idempotent-Replayed")))
            replay.Headers["Idempotent-Replayed"].ShouldBe("true");
        responses.Select(a => a.Text).Distinct().Count().ShouldBe(1);
        (await client.GetAsync(BasePath))["items"].GetArrayLength().ShouldBe(1);
    }

    [Fact]
    public async Task A02_CreateSession_RetryAfterCompletion_ReplaysFirstResponse()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        var first = await tenant.Operator.PostAsync(BasePath, CreateStartRequest("INC-1"), ("Idempotency-Key", "key-1"));
        await using var worker = await tenant.ConnectWorkerAsync();
        _ = worker.CompleteAllCommandsAsync();
        await tenant.Operator.WaitForStateAsync(first["session_id"].GetInt64(), "completed");
        var again = await tenant.Operator.PostAsync(BasePath, CreateStartRequest("INC-1"), ("Idempotency-Key", "key-1"));
        again.Status.ShouldBe(201);
        again.Text.ShouldBe(first.Text);
        again.Headers["Location"].ShouldBe(first.Headers["Location"]);
        again.Headers["Idempotent-Replayed"].ShouldBe("true");
    }

    [Fact]
    public async Task A02_SessionCommand_RetryOnSessionWithOutput_ReplaysFirstResponse()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync(
            "rb-talks",
            "  - name: A\n    command: [\"/bin/true\"]\n    confidence_score: 0.99\n  - name: B\n    command: [\"/bin/true\"]\n    critical: true\n"
        );
        await using var worker = await tenant.ConnectWorkerAsync();
        var id = await tenant.StartSessionAsync("rb-talks");
        await worker.AcceptNextAssignmentAsync();
        var command = await worker.ReceiveFrameAsync("session.command");
        await worker.SendFramesAsync(TestWorker.CreateOutputFrame(command, 1, "said"));
        await worker.SendStepResultAsync(command, lastStreamSeq: 1);
        await tenant.Viewer.WaitForEventAsync(id, "approval.notified");
        foreach (
            var (verb, body) in new (string, object)[]
            {
                ("pause", new { reason = "wait" }),
                ("directive", new { directive = "resume", reason = "go" }),
                ("cancel", new { reason = "enough" }),
            }
        )
        {
            var first = await tenant.Operator.PostAsync($"{BasePath}/{id}/{verb}", body, ("Idempotency-Key", "key-" + verb));
            first["outputs"].GetProperty("1").GetProperty("stdout_tail").GetString().ShouldBe("said");
            var again = await tenant.Operator.PostAsync($"{BasePath}/{id}/{verb}", body, ("Idempotency-Key", "key-" + verb));
            again.Headers["Idempotent-Replayed"].ShouldBe("true");
            again.Text.ShouldBe(first.Text);
        }
    }

    [Fact]
    public async Task A02_CreateSession_KeyInBodyThenHeader_IsTreatedAsRetry()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        var first = await tenant.Operator.PostAsync(
            BasePath,
            new
            {
                ticket_id = "INC-1",
                runbook_id = "rb-harmless",
                environment_profile = "dev-flex",
                idempotency_key = "key-1",
            }
        );
        first["idempotency_key"].GetString().ShouldBe("key-1");
        var again = await tenant.Operator.PostAsync(BasePath, CreateStartRequest("INC-1"), ("Idempotency-Key", "key-1"));
        again["session_id"].GetInt64().ShouldBe(first["session_id"].GetInt64());
        again.Headers["Idempotent-Replayed"].ShouldBe("true");
    }

    [Fact]
    public async Task A02_CreateSession_ReorderedBodyFields_IsTreatedAsRetry()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        var first = await tenant.Operator.PostAsync(BasePath, CreateStartRequest("INC-1"), ("Idempotency-Key", "key-1"));
        using var reordered = new StringContent(
            """{ "environment_profile":"dev-flex" ,"runbook_id":"rb-harmless", "ticket_id":"INC-1"}""",
            System.Text.Encoding.UTF8,
            "application/json"
        );
        var again = await tenant.Operator.SendAsync(HttpMethod.Post, BasePath, reordered, ("Idempotency-Key", "key-1"));
        again.Status.ShouldBe(201, again.Text);
        again["session_id"].GetInt64().ShouldBe(first["session_id"].GetInt64());
    }

    [Fact]
    public async Task A03_CreateSession_SameKeyWithDifferentBody_Returns422()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        var first = await tenant.Operator.PostAsync(BasePath, CreateStartRequest("INC-1"), ("Idempotency-Key", "key-1"));
        (await tenant.Operator.PostAsync(BasePath, CreateStartRequest("INC-2"), ("Idempotency-Key", "key-1"))).ShouldBeProblem(422, "idempotency_key_reused");
        var sessions = (await tenant.Operator.GetAsync(BasePath))["items"];
        sessions.GetArrayLength().ShouldBe(1);
        sessions[0].GetProperty("last_event_seq").GetInt64().ShouldBe(first["last_event_seq"].GetInt64());
    }

    [Fact]
    public async Task A03_IdempotencyKey_ReusedOnOtherRoute_Returns422()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        var first = await tenant.Operator.PostAsync(BasePath, CreateStartRequest("INC-1"), ("Idempotency-Key", "key-1"));
        (await tenant.Operator.PostAsync($"{BasePath}/{first["session_id"]}/cancel", new { reason = "r" }, ("Idempotency-Key", "key-1"))).ShouldBeProblem(
            422,
            "idempotency_key_reused"
        );
    }

    [Fact]
    public async Task A04_CreateSession_SameKeyInOtherTenant_CreatesSeparateSession()
    {
        var (one, other) = (fixture.CreateTenant(), fixture.CreateTenant());
        await one.SaveHarmlessRunbookAsync();
        await other.SaveHarmlessRunbookAsync();
        var first = await one.Operator.PostAsync(BasePath, CreateStartRequest("INC-1"), ("Idempotency-Key", "shared"));
        var second = await other.Operator.PostAsync(BasePath, CreateStartRequest("INC-9"), ("Idempotency-Key", "shared"));
        second.Status.ShouldBe(201, second.Text);
        second.Headers.ShouldNotContainKey("Idempotent-Replayed");
        second["session_id"].GetInt64().ShouldNotBe(first["session_id"].GetInt64());
    }

    [Fact]
    public async Task Pause_RetryWithSameKey_ReplaysFirstResponse()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveHarmlessRunbookAsync();
        var id = await tenant.StartSessionAsync("rb-harmless");
        var first = await tenant.Operator.PostAsync($"{BasePath}/{id}/pause", new { reason = "r" }, ("Idempotency-Key", "pause-1"));
        first.Status.ShouldBe(200, first.Text);
        (await tenant.Operator.PostAsync($"{BasePath}/{id}/directive", new { directive = "cancel", reason = "r" })).Status.ShouldBe(200);
        var again = await tenant.Operator.PostAsync($"{BasePath}/{id}/pause", new { reason = "r" }, ("Idempotency-Key", "pause-1"));
        again.Status.ShouldBe(200, again.Text);
        again.Text.ShouldBe(first.Text);
        again.Headers["Idempotent-Replayed"].ShouldBe("true");
    }

    [Fact]
    public async Task DrainWorker_RetryWithSameKey_ReplaysFirstResponse()
    {
        var tenant = fixture.CreateTenant();
        await using var worker = await tenant.ConnectWorkerAsync();
        var first = await tenant.Admin.PostAsync($"/api/v1/workers/{worker.Id}/drain", new { reason = "r" }, ("Idempotency-Key", "drain-1"));
        first.Status.ShouldBe(200, first.Text);
        (await tenant.Admin.PostAsync($"/api/v1/workers/{worker.Id}/undrain", new { reason = "r" })).Status.ShouldBe(200);
        var again = await tenant.Admin.PostAsync($"/api/v1/workers/{worker.Id}/drain", new { reason = "r" }, ("Idempotency-Key", "drain-1"));
        again.Text.ShouldBe(first.Text);
        again.Headers["Idempotent-Replayed"].ShouldBe("true");
        (await tenant.Viewer.GetAsync($"/api/v1/workers/{worker.Id}"))["state"].GetString().ShouldBe("idle");
    }

    [Theory]
    [InlineData("")]
    [InlineData("with blank")]
    [InlineData("näh")]
    public async Task CreateSession_MalformedKey_Returns400(string key)
    {
        var tenant = fixture.CreateTenant();
        var response = await tenant.Operator.PostAsync(
            BasePath,
            new
            {
                ticket_id = "INC-1",
                runbook_id = "rb-x",
                environment_profile = "dev-flex",
                idempotency_key = key,
            }
        );
        response.ShouldHaveFieldError("idempotency_key");
    }

    [Fact]
    public async Task CreateSession_HeaderAndBodyKeysDiffer_Returns400() =>
        (
            await fixture
                .CreateTenant()
                .Operator.PostAsync(
                    BasePath,
                    new
                    {
                        ticket_id = "INC-1",
                        environment_profile = "dev-flex",
                        idempotency_key = "a",
                    },
                    ("Idempotency-Key", "b")
                )
        ).ShouldHaveFieldError("idempotency_key");

    private static object CreateStartRequest(string ticket) => new { ticket_id = ticket, runbook_id = "rb-harmless", environment_profile = "dev-flex" };
}
