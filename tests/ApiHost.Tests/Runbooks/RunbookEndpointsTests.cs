using System.Formats.Tar;
using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Runbooks;

[Collection(ApiCollection.Name)]
public sealed class RunbookEndpointsTests(ApiFixture fixture)
{
    private const string RunbookPath = "/api/v1/runbooks/rb-one";
    private const string FirstVersion = "runbook_id: rb-one\ntitle: One\nsteps:\n  - name: A\n    command: [\"/bin/true\"]\n";
    private const string SecondVersion = "runbook_id: rb-one\ntitle: Two\nsteps:\n  - name: A\n    command: [\"/bin/true\"]\n";

    [Fact]
    public async Task PutRunbook_CreatesVersionOnlyWhenSourceChanges()
    {
        var tenant = fixture.CreateTenant();
        var first = await tenant.Admin.PutAsync(RunbookPath, FirstVersion, "application/yaml");
        first.Status.ShouldBe(201, first.Text);
        first["version"].GetInt32().ShouldBe(1);
        first["unchanged"].GetBoolean().ShouldBeFalse();
        first.Headers["ETag"].ShouldBe($"\"{first["digest"].GetString()}\"");
        var same = await tenant.Admin.PutAsync(RunbookPath, FirstVersion, "application/yaml");
        same.Status.ShouldBe(200);
        same["unchanged"].GetBoolean().ShouldBeTrue();
        same["version"].GetInt32().ShouldBe(1);
        var second = await tenant.Admin.PutAsync(
            RunbookPath,
            """{"runbook_id":"rb-one","title":"Two","steps":[{"name":"A","command":["/bin/true"]}]}""",
            "application/json"
        );
        second.Status.ShouldBe(200, second.Text);
        second["version"].GetInt32().ShouldBe(2);
        (await tenant.Viewer.GetAsync(RunbookPath))["version"].GetInt32().ShouldBe(2);
        (await tenant.Viewer.GetAsync(RunbookPath + "?version=1"))["runbook"].GetProperty("title").GetString().ShouldBe("One");
        (await tenant.Viewer.GetAsync(RunbookPath + "?version=9")).ShouldBeProblem(404, "runbook_not_found");
        (await tenant.Viewer.GetAsync(RunbookPath + "?version=0")).ShouldHaveFieldError("version");
        (await tenant.Viewer.GetAsync("/api/v1/runbooks"))["items"].EnumerateArray().Single().GetProperty("runbook_id").GetString().ShouldBe("rb-one");
    }

    [Fact]
    public async Task StartSession_StoredRunbookNoLongerValid_FailsUntilReplaced()
    {
        var tenant = fixture.CreateTenant();
        await fixture.Host.ExecuteSqlAsync($$"""
            INSERT INTO runbooks VALUES ('{{tenant.Name}}', 'rb-one', 1);
            INSERT INTO runbook_versions (tenant_id, runbook_id, version, digest, source, content_type, canonical, created_at, created_by)
            VALUES ('{{tenant.Name}}', 'rb-one', 1, 'old', 'old', 'application/json',
                '{"runbook_id":"rb-one","title":"Old","steps":[{"name":"A","command":["true"],"writable":["/proc"]}]}', now(), 'adam');
            """
        );
        (
            await tenant.Admin.PutAsync("/api/v1/runbooks/rb-two", FirstVersion.Replace("rb-one", "rb-two", StringComparison.Ordinal), "application/yaml")
        ).Status.ShouldBe(201);
        var refused = await tenant.Operator.PostAsync(
            "/api/v1/executions",
            new
            {
                ticket_id = "INC-1",
                runbook_id = "rb-one",
                environment_profile = "dev-flex",
            }
        );
        refused.ShouldBeProblem(404, "runbook_not_found");
        refused["detail"].GetString()!.ShouldContain("not allowed to write to \"/proc\"");
        var replaced = await tenant.Admin.PutAsync(RunbookPath, FirstVersion, "application/yaml");
        (replaced.Status, replaced["version"].GetInt32()).ShouldBe((200, 2));
        (
            await tenant.Operator.PostAsync(
                "/api/v1/executions/preview",
                new
                {
                    ticket_id = "INC-1",
                    runbook_id = "rb-one",
                    environment_profile = "dev-flex",
                }
            )
        ).Status.ShouldBe(200);
    }

    [Fact]
    public async Task PutRunbook_IfNoneMatch_OnlyOneRequestCreatesIt()
    {
        var tenant = fixture.CreateTenant();

        var responses = await Task.WhenAll(new[] { FirstVersion, SecondVersion }
            .Select(text => tenant.Admin.PutAsync(RunbookPath, text, "application/yaml", ("If-None-Match", "*"))));

        responses.Select(response => response.Status).ShouldBe([201, 412], ignoreOrder: true);
    }

    [Fact]
    public async Task PutRunbook_IfMatchMismatch_Returns412()
    {
        var tenant = fixture.CreateTenant();
        var first = await tenant.Admin.PutAsync(RunbookPath, FirstVersion, "application/yaml");
        (await tenant.Admin.PutAsync(RunbookPath, SecondVersion, "application/yaml", ("If-Match", "\"" + new string('0', 64) + "\""))).ShouldBeProblem(
            412,
            "version_conflict"
        );
        (await tenant.Admin.PutAsync(RunbookPath, SecondVersion, "application/yaml", ("If-Match", first.Headers["ETag"]))).Status.ShouldBe(200);
    }

    [Fact]
    public async Task PutRunbook_InvalidDocument_Returns400WithLineAndColumn()
    {
        var tenant = fixture.CreateTenant();
        var response = await tenant.Admin.PutAsync(
            RunbookPath,
            "runbook_id: rb-one\ntitle: One\nsteps:\n  - name: A\n    comand: [\"/bin/true\"]\n",
            "application/yaml"
        );
        response.ShouldBeProblem(400, "validation_failed");
        var problem = response["problems"][0];
        problem.GetProperty("line").GetInt32().ShouldBeGreaterThan(0);
        problem.GetProperty("column").GetInt32().ShouldBeGreaterThan(0);
        problem.GetProperty("path").GetString().ShouldNotBeNull();
        problem.GetProperty("message").GetString().ShouldNotBeNullOrEmpty();
        response["errors"].ValueKind.ShouldBe(System.Text.Json.JsonValueKind.Object);
        (await tenant.Viewer.GetAsync(RunbookPath)).ShouldBeProblem(404, "runbook_not_found");
    }

    [Fact]
    public async Task PutRunbook_UnresolvedOpenPoint_Returns400WithLineAndCode()
    {
        var tenant = fixture.CreateTenant();

        string AddOpenPoints(string points) => FirstVersion.Replace("steps:", $"open_points:{points}\nsteps:", StringComparison.Ordinal);

        var refused = await tenant.Admin.PutAsync(RunbookPath, AddOpenPoints("\n  - write one script"), "application/yaml");
        var resolved = await tenant.Admin.PutAsync(RunbookPath, AddOpenPoints(""), "application/yaml");

        refused.ShouldBeProblem(400, "validation_failed");
        var problem = refused["problems"][0];
        (problem.GetProperty("line").GetInt32(), problem.GetProperty("code").GetString()).ShouldBe((4, "open_point"));
        resolved.Status.ShouldBe(201, resolved.Text);
    }

    [Fact]
    public async Task PutRunbook_PathAndBodyIdsDiffer_Returns400() =>
        (await fixture.CreateTenant().Admin.PutAsync("/api/v1/runbooks/rb-two", FirstVersion, "application/yaml")).ShouldBeProblem(400, "validation_failed");

    [Fact]
    public async Task ValidateRunbook_ReturnsProblemsWithoutSaving()
    {
        var tenant = fixture.CreateTenant();
        var invalid = await tenant.Viewer.PostRawAsync("/api/v1/runbooks/validate", "runbook_id: x\n", "application/yaml");
        invalid.Status.ShouldBe(200, invalid.Text);
        invalid["valid"].GetBoolean().ShouldBeFalse();
        invalid["problems"].GetArrayLength().ShouldBeGreaterThan(0);
        var valid = await tenant.Viewer.PostRawAsync("/api/v1/runbooks/validate", FirstVersion, "application/yaml");
        valid["valid"].GetBoolean().ShouldBeTrue(valid.Text);
        var malformed = await tenant.Viewer.PostRawAsync("/api/v1/runbooks/validate", "a: [", "application/yaml");
        malformed.Status.ShouldBe(200);
        malformed["valid"].GetBoolean().ShouldBeFalse();
        (await tenant.Viewer.GetAsync(RunbookPath)).ShouldBeProblem(404, "runbook_not_found");
    }

    [Fact]
    public async Task PutRunbook_LiteralPassword_IsRefusedUnlessAllowed()
    {
        const string Text = "runbook_id: rb-one\nsteps:\n  - {name: S, command: [mysql, -uroot, -phunter2]}";
        var tenant = fixture.CreateTenant();

        var validated = await tenant.Viewer.PostRawAsync("/api/v1/runbooks/validate", Text, "application/yaml");
        var saved = await tenant.Admin.PutAsync(RunbookPath, Text, "application/yaml");

        validated["valid"].GetBoolean().ShouldBeFalse(validated.Text);
        saved.ShouldBeProblem(400, "validation_failed");
        saved.Text.ShouldNotContain("hunter2");
        saved["problems"].EnumerateArray().Select(p => (p.GetProperty("line").GetInt32(), p.GetProperty("column").GetInt32())).ShouldBe([(3, 42)]);
        (await tenant.Admin.PutAsync(RunbookPath, Text + " # gitleaks:allow", "application/yaml")).Status.ShouldBe(201);
    }

    [Fact]
    public async Task PutRunbook_FolderWithCredentialFile_IsRefused()
    {
        var admin = fixture.CreateTenant().Admin;
        using var archive = new MemoryStream();
        using var content = new MemoryStream("MAIL_LOGIN=plainword"u8.ToArray());
        await using (var writer = new TarWriter(archive, leaveOpen: true))
            await writer.WriteEntryAsync(new GnuTarEntry(TarEntryType.RegularFile, ".env") { DataStream = content });
        using var body = new ByteArrayContent(archive.ToArray()) { Headers = { ContentType = new("application/octet-stream") } };
        var digest = (await admin.SendAsync(HttpMethod.Post, "/api/v1/input-files?name=folder.tar", body))["sha256"];

        var saved = await admin.PutAsync($"{RunbookPath}?folder=ops:{digest}", "steps: [{folder: ops, command: [ls]}]", "application/yaml");

        saved.ShouldBeProblem(400, "validation_failed");
        saved.Text.ShouldContain("ops/.env");
    }

    [Fact]
    public async Task PutRunbook_WrongMediaTypeOversizedOrNulBody_IsRejected()
    {
        var admin = fixture.CreateTenant().Admin;
        (await admin.PutAsync(RunbookPath, FirstVersion, "text/plain")).ShouldBeProblem(415, "unsupported_media_type");
        (await admin.PutAsync(RunbookPath, "# " + new string('x', 1 << 20), "application/yaml")).ShouldBeProblem(413, "body_too_large");
        (await admin.PutAsync(RunbookPath, FirstVersion + "owner: \"a\0b\"\n", "application/yaml")).ShouldBeProblem(400, "malformed_body");
    }

    [Fact]
    public async Task GetSchema_Anonymous_ReturnsSchema()
    {
        var schema = await fixture.Host.CreateClient(null).GetAsync("/schemas/runbook.schema.json");
        schema.Status.ShouldBe(200);
        schema["properties"].GetProperty("runbook_id").ValueKind.ShouldBe(System.Text.Json.JsonValueKind.Object);
    }
}
