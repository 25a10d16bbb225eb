using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Cavra.Actors.ApiHost.Tests.Credentials;

/// <summary>Tests which worker can lease a credential, when and how often, and what the lease ledger records.</summary>
[Collection(ApiCollection.Name)]
public class LeaseTests(ApiFixture fixture)
{
    private const string Secret = "planted-value-0815";

    [Fact]
    public async Task TheRunThatIsOut_GetsItsValueOnce_AndEventsLedgerAndAuditNameTheLease()
    {
        await using var given = await Given.ARunOfStepOne(fixture);

        var answer = await given.Lease();

        answer.Status.ShouldBe(200, answer.Text);
        var lease = answer["leases"][0];
        Encoding.UTF8.GetString(lease.GetProperty("value").GetBytesFromBase64()).ShouldBe(Secret);
        (lease.GetProperty("credential_id").GetString(), lease.GetProperty("ttl_s").GetInt32(), lease.GetProperty("source").GetString()).ShouldBe(
            ("cred-a", 120, "local")
        );
        answer.Headers["Cache-Control"].ShouldContain("no-store");
        var id = lease.GetProperty("lease_id").GetString();
        (await given.Lease()).ShouldBeProblem(409, "lease_replayed").Text.ShouldNotContain("planted");

        await given.Note(id!, "renewed", 120);
        await given.Note(id!, "revoked");
        await given.FinishStep();
        await given.Tenant.Operator.Until(given.Session, "completed");
        var events = await given.Tenant.Operator.Get($"/api/v1/executions/{given.Session}/events?limit=1000");
        foreach (var name in new[] { "credential.leased", "credential.revoked" })
        {
            var happened = events["events"].EnumerateArray().Single(e => e.GetProperty("event").GetString() == name);
            happened.GetProperty("step_number").GetInt32().ShouldBe(1);
            happened.GetProperty("payload").GetProperty("credential_id").GetString().ShouldBe("cred-a");
            happened.GetProperty("payload").GetProperty("lease_id").GetString().ShouldBe(id);
            happened.GetProperty("payload").GetProperty("attempt").GetInt32().ShouldBe(1);
        }

        events["events"].EnumerateArray().Last().GetProperty("payload").TryGetProperty("open_leases", out _).ShouldBeFalse();
        var session = await given.Tenant.Operator.Get($"/api/v1/executions/{given.Session}");
        session["steps"][0].GetProperty("credentials_used")[0].GetString().ShouldBe("cred-a");
        var row = (await given.Leases())["items"][0];
        (row.GetProperty("state").GetString(), row.GetProperty("renewals").GetInt32(), row.GetProperty("worker_id").GetString()).ShouldBe(
            ("revoked", 1, given.Worker.Id)
        );
        (await given.Leases("&gaps=true"))["items"].GetArrayLength().ShouldBe(0);
        var audit = await given.Tenant.Auditor.Get("/api/v1/audit?limit=200");
        audit["items"]
            .EnumerateArray()
            .Where(a => a.GetProperty("action").GetString() == "credential.lease")
            .Select(a => a.GetProperty("outcome").GetString())
            .ShouldBe(["lease_replayed", "ok"]);
        foreach (var text in new[] { events.Text, session.Text, (await given.Leases()).Text, audit.Text })
            text.ShouldNotContain("planted");
        Encoding
            .UTF8.GetString(await fixture.Host.Client(null).Http.GetByteArrayAsync("/metrics"))
            .ShouldContain("credential_fetch_duration_seconds_bucket{vault_cluster=\"local\"");
    }

    [Theory]
    [InlineData("step_number", 2)]
    [InlineData("attempt", 2)]
    [InlineData("is_rollback", true)]
    [InlineData("assignment_id", "asg-1-99")]
    public async Task E09_WhatIsNotTheRunThatIsOut_GetsNothing(string field, object value)
    {
        await using var given = await Given.ARunOfStepOne(fixture);

        (await given.Lease((field, JsonValue.Create(value)))).ShouldBeProblem(409, "stale_assignment");

        (await given.Leases())["items"].GetArrayLength().ShouldBe(0);
    }

    [Fact]
    public async Task E09_AnotherWorker_GetsNothing_InItsOwnNameOrInThisOnes()
    {
        await using var given = await Given.ARunOfStepOne(fixture);
        await using var other = await given.Tenant.Worker("w-other-" + given.Tenant.Name);

        (await given.Lease(other, other.Id)).ShouldBeProblem(409, "stale_assignment");
        (await given.Lease(other, given.Worker.Id)).ShouldBeProblem(403, "worker_mismatch");
        await given.Lease();
        var id = (await given.Leases())["items"][0].GetProperty("lease_id").GetString()!;
        await given.Note(id, "revoked", worker: other);

        (await given.Leases())["items"][0].GetProperty("state").GetString().ShouldBe("leased", "only its own worker ends a lease");
    }

    [Fact]
    public async Task E09_AStepThatHasStarted_GetsNothingMore()
    {
        await using var given = await Given.ARunOfStepOne(fixture);
        await given.Worker.Start(given.Command);
        await given.Tenant.Operator.UntilEvent(given.Session, "execution.step.started");

        (await given.Lease()).ShouldBeProblem(409, "stale_assignment");
    }

    [Fact]
    public async Task E09_BeforeTheApproval_ThereIsNoRun_AndNothingToHave()
    {
        var tenant = fixture.NewTenant();
        await Given.Put(tenant, "cred-a", "dev");
        await tenant.Runbook("rb-secret", "  - name: A\n    command: [\"/bin/true\"]\n    critical: true\n    credentials: [cred-a]\n");
        await using var worker = await tenant.Worker();
        var session = await tenant.Start("rb-secret");
        var assignment = await worker.TakeAssignment();
        await tenant.Operator.Until(session, "waiting_for_approval");

        var answer = await worker.Http.Post(
            $"/api/v1/agent/{worker.Id}/credentials",
            new
            {
                session_id = session,
                assignment_id = assignment["assignment_id"]!.GetValue<string>(),
                step_number = 1,
                attempt = 1,
            }
        );

        answer.ShouldBeProblem(409, "stale_assignment");
    }

    [Fact]
    public async Task E09_ACredentialWhoseValueForThisEnvironmentIsGone_IsRefused()
    {
        await using var given = await Given.ARunOfStepOne(fixture);
        await Given.Put(given.Tenant, "cred-a", "prod");
        (await given.Tenant.Admin.Delete("/api/v1/credentials/cred-a?scope=dev")).Status.ShouldBe(200);

        (await given.Lease()).ShouldBeProblem(422, "credential_scope");
    }

    [Fact]
    public async Task E09_ADamagedSealedValue_IsACredentialError_AndTheLedgerSaysFailed()
    {
        await using var given = await Given.ARunOfStepOne(fixture);
        await fixture.Host.Execute($"UPDATE sealed_values SET content = 'damaged' WHERE tenant_id = '{given.Tenant.Name}'");

        (await given.Lease()).ShouldBeProblem(409, "credential_error");

        (await given.Leases())["items"][0].GetProperty("state").GetString().ShouldBe("failed");
    }

    [Fact]
    public async Task E09_ALeaseThatNobodyGaveBack_IsNamedAtTheSessionsEnd_AndListedAsAGap()
    {
        await using var given = await Given.ARunOfStepOne(fixture, ttl: "1s");
        var id = (await given.Lease())["leases"][0].GetProperty("lease_id").GetString()!;

        await given.FinishStep();

        await given.Tenant.Operator.Until(given.Session, "completed");
        var events = await given.Tenant.Operator.Get($"/api/v1/executions/{given.Session}/events?limit=1000");
        events["events"].EnumerateArray().Last().GetProperty("payload").GetProperty("open_leases")[0].GetString().ShouldBe(id);
        (await given.Leases("&gaps=true"))["items"][0].GetProperty("lease_id").GetString().ShouldBe(id);

        await Look(given, "expired");

        var row = (await given.Leases("&gaps=true"))["items"][0];
        row.GetProperty("state").GetString().ShouldBe("expired");
        await given.Note(id, "revoked");
        (await given.Leases())["items"][0].GetProperty("state").GetString().ShouldBe("expired", "an end is final");
    }

    [Fact]
    public async Task AShortVaultLease_ExpiresWithItsTtl_ButOneLateReportDoesNotEndIt()
    {
        await using var given = await Given.ARunOfStepOne(fixture);
        var id = (await given.Lease())["leases"][0].GetProperty("lease_id").GetString()!;
        await given.Note(id, "fetching", 300, accessor: "accessor-1", requestId: "login-id");

        await given.Note(id, "leased", 0);
        await fixture.Host.Api.Services.GetRequiredService<LeaseCleanupService>().RunOnceAsync(CancellationToken.None);

        var row = (await given.Leases())["items"][0];
        (row.GetProperty("expires_at").GetDateTimeOffset() - row.GetProperty("granted_at").GetDateTimeOffset()).TotalSeconds.ShouldBeLessThan(300);
        (row.GetProperty("state").GetString(), row.GetProperty("vault_request_id").GetString()).ShouldBe(("leased", null));
        (await given.Tenant.Operator.Get($"/api/v1/executions/{given.Session}")).Text.ShouldNotContain("lease_gaps");
        await fixture.Host.Execute($"UPDATE credential_leases SET leased_at = leased_at - interval '6 minutes' WHERE lease_id = '{id}'");
        await Look(given, "expired");
        var gap = (await given.Tenant.Operator.Get($"/api/v1/executions/{given.Session}"))["lease_gaps"][0];
        (gap.GetProperty("credential_id").GetString(), gap.GetProperty("state").GetString()).ShouldBe(("cred-a", "expired"));
    }

    [Theory]
    [InlineData("""{"session_id":1,"assignment_id":"a","step_number":1,"attempt":1,"notes":[{"lease_id":"a/1/1/c","news":"leased","ttl_s":301}]}""")]
    [InlineData("""{"session_id":1,"assignment_id":"a","step_number":1,"attempt":1,"notes":[{"lease_id":"a/1/1/c","news":"handed_on"}]}""")]
    [InlineData(
        """{"session_id":1,"assignment_id":"a","step_number":1,"attempt":1,"notes":[{"lease_id":"a/1/1/c","news":"failed","detail":"a\nb"}]}"""
    )]
    [InlineData("""{"session_id":1,"assignment_id":"a","step_number":0,"attempt":1,"notes":[]}""")]
    public async Task NewsOutOfBounds_Is400(string body)
    {
        var tenant = fixture.NewTenant();
        await using var worker = await tenant.Worker();

        (await worker.Http.PostRaw($"/api/v1/agent/{worker.Id}/credentials/notes", body)).ShouldBeProblem(400, "validation_failed");
    }

    // The cleanup service normally runs every few seconds. Run it repeatedly here until the lease reaches the state.
    private async Task Look(Given given, string state)
    {
        var keeper = fixture.Host.Api.Services.GetRequiredService<LeaseCleanupService>();
        var poller = new Poller(TimeSpan.FromSeconds(30), TimeSpan.FromMilliseconds(100));
        await poller.UntilAsync(async cancellationToken =>
        {
            await keeper.RunOnceAsync(cancellationToken);
            return (await given.Leases())["items"][0].GetProperty("state").GetString() == state;
        }, $"the lease to be {state}");
    }

    /// <summary>A session whose first step has been dispatched to its worker.</summary>
    private sealed class Given : IAsyncDisposable
    {
        public required Tenant Tenant { get; init; }
        public required TestWorker Worker { get; init; }
        public required long Session { get; init; }
        public required JsonObject Command { get; init; }

        public static async Task<Given> ARunOfStepOne(ApiFixture fixture, string ttl = "2m")
        {
            var tenant = fixture.NewTenant();
            await Put(tenant, "cred-a", "dev");
            await tenant.Runbook(
                "rb-secret",
                $"  - name: A\n    command: [\"/bin/true\"]\n    confidence_score: 0.99\n    credentials: [{{id: cred-a, ttl: {ttl}}}]\n"
            );
            var worker = await tenant.Worker();
            var session = await tenant.Start("rb-secret");
            await worker.TakeAssignment();
            return new Given { Tenant = tenant, Worker = worker, Session = session, Command = await worker.Next("session.command") };
        }

        public static async Task Put(Tenant tenant, string id, string scope)
        {
            var body = new ByteArrayContent(Encoding.UTF8.GetBytes(Secret));
            body.Headers.ContentType = new MediaTypeHeaderValue("application/octet-stream");
            var answer = await tenant.Admin.Send(HttpMethod.Put, $"/api/v1/credentials/{id}?scope={scope}", body);
            answer.Status.ShouldBeOneOf(200, 201);
        }

        public Task<ApiAnswer> Lease(params (string Name, JsonNode? Value)[] changes) => Lease(Worker, Worker.Id, changes);

        public Task<ApiAnswer> Lease(TestWorker worker, string name, params (string Name, JsonNode? Value)[] changes)
        {
            var body = Run();
            foreach (var (field, value) in changes) body[field] = value;
            return worker.Http.Post($"/api/v1/agent/{name}/credentials", body);
        }

        public async Task Note(string lease, string news, int ttl = 0, TestWorker? worker = null, string? accessor = null, string? requestId = null)
        {
            var body = Run();
            body["notes"] = new JsonArray(new JsonObject
            {
                ["lease_id"] = lease,
                ["news"] = news,
                ["ttl_s"] = ttl,
                ["vault_accessor"] = accessor,
                ["vault_request_id"] = requestId,
            });
            (await (worker ?? Worker).Http.Post($"/api/v1/agent/{(worker ?? Worker).Id}/credentials/notes", body)).Status.ShouldBe(200);
        }

        public async Task FinishStep()
        {
            await Worker.Start(Command);
            await Worker.Finish(Command);
        }

        public Task<ApiAnswer> Leases(string more = "") => Tenant.Auditor.Get($"/api/v1/credentials/leases?session_id={Session}{more}");

        public ValueTask DisposeAsync() => Worker.DisposeAsync();

        private JsonObject Run() => new()
        {
            ["session_id"] = Session,
            ["assignment_id"] = Command["assignment_id"]!.GetValue<string>(),
            ["step_number"] = 1,
            ["attempt"] = 1,
        };
    }
}
