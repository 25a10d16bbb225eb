using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Resources;

/// <summary>Tests runbooks that take their ID from their file name, with the CLI against a real server.</summary>
[Collection(DefaultInstallationCollection.Name)]
public sealed class ShortRunbookCommandTests(DefaultInstallationFixture fixture) : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-short-").FullName;

    [Fact]
    public async Task Commands_IdWithoutPrefix_FindTheRunbook()
    {
        Write("short-load.yaml", "uptime");
        await File.WriteAllTextAsync(Path.Combine(_folder, "short-both.yaml"), "steps: [{use: short-load}]");

        await RunAsync("runbook validate short-both.yaml");
        (await RunAsync("runbook apply short-both.yaml short-load.yaml")).ShouldContain("rb-short-both: version 1, uses rb-short-load");
        await RunAsync("run start short-both --ticket SHORT-1 --watch --exit-status");
        using var http = fixture.Processes.CreateClient();
        (await http.GetStringAsync("/api/v1/executions?runbook_id=short-both")).ShouldContain("SHORT-1");
        await RunAsync("runbook refresh short-both");
        await RunAsync("policy suggest short-load");
        (await RunAsync("schedule add short --runbook short-load --env dev --cron @yearly")).ShouldContain("rb-short-load");
        (await RunAsync("account add short --owner olga --runbook short-*")).ShouldContain("rb-short-*");
        await RunAsync("hook add short --kind grafana --ticket INC-1 --runbook short-load --profile dev-flex");
        (await RunAsync("runbook retire short-load --reason done")).ShouldContain("hook short");
        foreach (var noun in new[] { "schedule", "hook", "account" }) await RunAsync($"{noun} remove short");
    }

    [Fact]
    public async Task Apply_OtherFileWithTheSameName_ReplacesNothingUnlessAsked()
    {
        Write("web/short-restart.yaml", "echo web");
        Write("db/short-restart.yaml", "echo db");
        Write("web/short restart.yml", "echo alike");

        (await FailAsync("runbook", "apply", "web/short-restart.yaml", "db/short-restart.yaml")).ShouldContain("Nothing was saved");
        (await RunAsync("runbook apply web/short-restart.yaml")).ShouldContain("version 1");
        (await FailAsync("runbook", "apply", "db/short-restart.yaml")).ShouldContain("web/short-restart.yaml");
        (await FailAsync("runbook", "apply", "web/short restart.yml")).ShouldContain("runbook_id_taken");
        // An edit through the API leaves the runbook with its file.
        await fixture.Client.PutRunbookAsync("short-restart", "steps: [{command: echo edited}]");
        (await RunAsync("runbook apply web/short-restart.yaml")).ShouldContain("version 3");
        (await RunAsync("runbook apply db/short-restart.yaml --replace")).ShouldContain("version 4");
        await FailAsync("runbook", "apply", "web/short-restart.yaml");
    }

    [Fact]
    public async Task Apply_SameFileFromAnotherCheckout_SavesANewVersion()
    {
        Write("ops/web/short-clone.yaml", "echo 1");
        Write("other/web/short-clone.yaml", "echo other");
        await SetupProgramRunner.RunAsync(_folder, "sh", "-ec", """
            git init -q other; git init -q ops; git -C ops add .; git -C ops -c user.name=a -c user.email=a@example.com commit -qm a
            git clone -q ops clone; git -C ops worktree add -q ../tree
            """);
        Write("clone/web/short-clone.yaml", "echo 2");
        Write("tree/web/short-clone.yaml", "echo 3");

        foreach (var (checkout, version) in new[] { ("ops", 1), ("clone", 2), ("tree", 3) })
            (await RunAsync($"runbook apply {checkout}/web/short-clone.yaml")).ShouldContain($"version {version}");
        await FailAsync("runbook", "apply", "other/web/short-clone.yaml");

        await SetupProgramRunner.RunAsync(_folder, "sh", "-ec", """
            git -C other remote add origin git@git.example:acme/ops.git; git -C clone remote set-url origin https://ci:token-1@git.example/acme/ops
            """);
        await RunAsync("runbook apply clone/web/short-clone.yaml --replace");
        (await FailAsync("runbook", "apply", "ops/web/short-clone.yaml")).ShouldContain("from acme/ops:web/short-clone.yaml.");
        (await RunAsync("runbook apply other/web/short-clone.yaml")).ShouldContain("version 5");
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("?id=short", true)]
    public async Task Validate_DocumentWithoutId_NeedsAName(string query, bool isValid)
    {
        using var http = fixture.Processes.CreateClient();
        using var body = new StringContent("steps: [{command: uptime}]", Encoding.UTF8, "application/yaml");
        using var response = await http.PostAsync("/api/v1/runbooks/validate" + query, body);

        JsonNode.Parse(await response.Content.ReadAsStringAsync())!["valid"]!.GetValue<bool>().ShouldBe(isValid);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private void Write(string path, string command)
    {
        var file = new FileInfo(Path.Combine(_folder, path));
        file.Directory!.Create();
        File.WriteAllText(file.FullName, $"steps: [{{command: {command}}}]\n");
    }

    private Task<string> RunAsync(string command) => SystemTestCliRunner.RunSuccessfulCommandAsync(fixture.Processes, _folder, command.Split(' '));

    private async Task<string> FailAsync(params string[] arguments)
    {
        var (code, output) = await SystemTestCliRunner.RunCommandAsync(fixture.Processes, _folder, arguments);
        code.ShouldBe(1, output);
        return output;
    }
}
