using System.Net.Http.Headers;
using System.Security.Cryptography;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;

namespace Cavra.Actors.ApiHost.Tests.Executions;

/// <summary>
/// Tests input files: they are stored, identified by digest in the plan and approval, and served only to the session's worker.
/// </summary>
[Collection(ApiCollection.Name)]
public sealed class InputFileTests(ApiFixture fixture)
{
    private const string BasePath = "/api/v1/executions";
    private const string InputsYaml = "inputs: [{name: conf, type: file, required: true}]\n";
    private const string StepYaml = "  - name: Check\n    command: [nginx, -t, -c, \"{{inputs.conf}}\"]\n    critical: true\n";

    [Fact]
    public async Task InputFile_UsedByStep_AppearsInApprovalAndIsServedOnlyToItsWorker()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-conf", StepYaml, InputsYaml);
        await using var worker = await tenant.ConnectWorkerAsync();
        await using var other = await tenant.ConnectWorkerAsync($"other-{Guid.NewGuid():N}");
        var stored = await UploadInputFileAsync(tenant, "nginx prod.conf", Encoding.UTF8.GetBytes("worker_processes 2;"));
        stored.Status.ShouldBe(201, stored.Text);

        // An approver becomes known to the server after their first request.
        await tenant.Approver.GetAsync("/api/v1/approvals");
        var started = await tenant.Operator.PostAsync(
            BasePath,
            new
            {
                ticket_id = "INC-F",
                runbook_id = "rb-conf",
                environment_profile = "dev-flex",
                inputs = new { conf = stored.Json },
            }
        );

        started.Status.ShouldBe(201, started.Text);
        var step = started["steps"][0];
        step.GetProperty("command")[3].GetString().ShouldBe("/run/cavra/files/conf/nginx_prod.conf");
        step.GetProperty("files")[0].GetProperty("sha256").GetString().ShouldBe(stored["sha256"].GetString());
        var id = started["session_id"].GetInt64();
        var first = worker.AcceptNextAssignmentAsync();
        var holder = await Task.WhenAny(first, other.AcceptNextAssignmentAsync()) == first ? worker : other;
        await tenant.Viewer.WaitForStateAsync(id, "waiting_for_approval");
        var item = (await WaitForFirstApprovalAsync(tenant)).GetProperty("steps")[0].GetProperty("files")[0];
        (item.GetProperty("name").GetString(), item.GetProperty("size").GetInt32()).ShouldBe(("nginx prod.conf", 19));
        var file = $"sessions/{id}/files/{stored["sha256"].GetString()}";
        (await holder.Http.GetAsync($"/api/v1/agent/{holder.Id}/{file}")).Text.ShouldBe("worker_processes 2;");
        var stranger = holder == worker ? other : worker;
        (await stranger.Http.GetAsync($"/api/v1/agent/{stranger.Id}/{file}")).ShouldBeProblem(404, "not_found");
        (await holder.Http.GetAsync($"/api/v1/agent/{holder.Id}/sessions/{id}/files/{new string('0', 64)}")).ShouldBeProblem(404, "not_found");
        var chunks = $"sessions/{id}/copy-chunks?step=1&position=";
        (await holder.Http.GetAsync($"/api/v1/agent/{holder.Id}/{chunks}1700001")).Text.ShouldBe("worker_processes 2;");
        (await holder.Http.GetAsync($"/api/v1/agent/{holder.Id}/{chunks}1702001")).Text.ShouldContain("no such file");
        (await stranger.Http.GetAsync($"/api/v1/agent/{stranger.Id}/{chunks}1700001")).ShouldBeProblem(404, "not_found");
        (await tenant.Host.QueryScalarAsync("SELECT count(*)::text FROM input_files WHERE content = 'worker_processes 2;'")).ShouldBe("0");
    }

    [Fact]
    public async Task InputFile_InvalidUploadOrReference_IsRejectedWithReason()
    {
        var tenant = fixture.CreateTenant();
        await tenant.SaveRunbookAsync("rb-conf", StepYaml, InputsYaml);

        (await UploadInputFileAsync(tenant, "big", new byte[(10 << 20) + 1])).ShouldBeProblem(413, "file_too_large");
        (await UploadInputFileAsync(tenant, "../x", [1])).ShouldHaveFieldError("name");
        foreach (var conf in new object[] { "nginx.conf", new { name = "x", sha256 = new string('a', 64) } })
        {
            var refused = await tenant.Operator.PostAsync(
                BasePath,
                new
                {
                    ticket_id = "INC-G",
                    runbook_id = "rb-conf",
                    environment_profile = "dev-flex",
                    inputs = new { conf },
                }
            );
            refused.ShouldBeProblem(422, "inputs_invalid");
        }
    }

    [Fact]
    public async Task CommandFolder_AsAnUpload_NeedsItsOwnersContentAndIsNotStored()
    {
        var tenant = fixture.CreateTenant();
        // Two empty blocks are an empty tar archive.
        var archive = new byte[1024];
        var sha256 = Convert.ToHexStringLower(SHA256.HashData(archive));
        var folder = new { name = "files", id = new string('c', 32), size = archive.Length, sha256 };
        Task<TestApiResponse> StartAsync(object sent, string? rollback = null) => tenant.Operator.PostAsync(
            "/api/v1/commands", new { command = "cat a", ticket_id = "INC-U", environment = "dev", folder = sent, rollback });

        (await StartAsync(folder)).Text.ShouldContain("no_such_file");
        var path = $"/api/v1/uploads/{folder.id}";
        (await tenant.Operator.SendAsync(HttpMethod.Put, path, ArtifactTestSession.CreateBinaryContent(archive))).Status.ShouldBe(200);
        (await StartAsync(folder with { sha256 = new string('a', 64) })).ShouldHaveFieldError("folder");
        (await StartAsync(folder, rollback: "true")).ShouldHaveFieldError("rollback");
        var started = await StartAsync(folder);

        started.Status.ShouldBe(201, started.Text);
        started["steps"][0].GetProperty("files")[0].GetProperty("upload_id").GetString().ShouldBe(folder.id);
        (await tenant.Host.QueryScalarAsync($"SELECT count(*)::text FROM input_files WHERE tenant_id = '{tenant.Name}'")).ShouldBe("0");
    }

    /// <summary>Waits for the first approval in the inbox, which appears shortly after its session starts waiting.</summary>
    private static async Task<JsonElement> WaitForFirstApprovalAsync(TestTenant tenant)
    {
        var poller = new Poller(TimeSpan.FromSeconds(30), TimeSpan.FromMilliseconds(50));
        var inbox = await poller.ReadUntilAsync(
            () => tenant.Approver.GetAsync("/api/v1/approvals"), page => page["items"].GetArrayLength() > 0, "an approval in the inbox");
        return inbox["items"][0];
    }

    private static async Task<TestApiResponse> UploadInputFileAsync(TestTenant tenant, string name, byte[] bytes)
    {
        using var body = new ByteArrayContent(bytes) { Headers = { ContentType = new MediaTypeHeaderValue("application/octet-stream") } };
        return await tenant.Operator.SendAsync(HttpMethod.Post, "/api/v1/input-files?name=" + Uri.EscapeDataString(name), body);
    }
}
