using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Databases;
using Cavra.Actors.SystemTests.Workers;
using Cavra.Actors.Testing.Receivers;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.SystemTests.Credentials;

/// <summary>Checks that a secret input reaches each kind of step unchanged, and nothing that Cavra stores or shows.</summary>
[Collection(DatabaseInstallationFixture.Name)]
public sealed class SecretInputSystemTests(DatabaseInstallationFixture fixture)
{
    // No quoting changes this part.
    private const string Core = "Hy6plantedInput4Tb";
    private const string Password = Core + @" o'\""é$HOME&/{{ 7 }}?;\";
    private const string Header = "inputs: [{name: password, required: true}, {name: level, type: integer, default: 7}]\n";

    private readonly StringBuilder _shown = new();

    private string Folder => fixture.Installation.Data.Root;

    [Fact]
    public async Task SecretInput_OnTheWorker_ReachesCommandsIncludedRunbooksAndRequests()
    {
        await using var service = await NotificationProviderStandIn.StartAsync();
        await fixture.Client.PutRunbookAsync("rb-secret-inner", """
            inputs: [{name: text}]
            steps: [{command: 'printf %s {{inputs.text}} | sha256sum'}]
            """);

        await RunAsync("dev", """
            steps:
              - command: [printf, '%s\n', "{{inputs.password}}"]
              - command: [sh, -c, "printf 'a%s' {{inputs.password}} | sha256sum"]
              - {use: rb-secret-inner, with: {text: "b{{inputs.password}}"}}
              - {connector: http, command: [POST, "URL/set?v={{inputs.password}}", --json, '{"v": "{{inputs.password}}"}']}
            """.Replace("URL", service.Address, StringComparison.Ordinal));

        _shown.ToString().ShouldMention($"*** ... {Hash("a" + Password)} ... {Hash("b" + Password)}");
        (await service.WaitForRequestAsync()).Json.GetProperty("v").GetString().ShouldBe(Password);
        await AssertAbsentAsync();
    }

    [SshHostsFact]
    public async Task SecretInput_OnAHost_ReachesSudoPlaybooksAndTheUndo()
    {
        await using var hosts = await SshHostFixture.StartAsync([new SshHostOptions("sealed-1")
        {
            ExtraSshdConfig = "TrustedUserCAKeys /etc/ssh/cavra_ca.pub\nAuthorizedPrincipalsFile /etc/ssh/cavra_principals/%u",
            Sudoers = "Defaults !fqdn, logfile=/tmp/sudo.log\ndeploy ALL=(ALL) NOPASSWD: ALL",
        }]);
        await using var host = await CaTrustingHost.AddToInventoryAsync(fixture.Installation, hosts["sealed-1"]);
        await File.WriteAllTextAsync(Path.Combine(Directory.CreateDirectory(Path.Combine(Folder, "sealed")).FullName, "site.yml"), """
            [{hosts: all, gather_facts: false, tasks: [{raw: "printf %s {{ pw | hash('sha256') }} >/tmp/play"}, {debug: {var: pw}}]}]
            """);

        var run = await RunAsync("dev", """
            hosts: sealed-1
            steps:
              - {command: [sh, -c, 'printf %s "$1" >/tmp/root', sh, "{{inputs.password}}"], become: root}
              - {connector: ansible, folder: sealed, command: [site.yml, -e, "pw=c{{inputs.password}}"]}
            """);
        var undone = await RunAsync("dev", """
            hosts: sealed-1
            steps:
              - command: echo old | sed "s/old/{{inputs.password}}/" >/tmp/edited
                rollback: {command: 'printf %s {{inputs.password}} >/tmp/undone'}
            """);
        var job = new JsonObject { ["ticket_id"] = $"{(await fixture.Client.GetSessionAsync(undone))["ticket_id"]}" };
        using var undo = await fixture.Client.SendWithoutRetryAsync(HttpMethod.Post, "/api/v1/executions/undo", job);
        var body = await undo.Content.ReadAsStringAsync();
        await CompleteAsync((long)JsonNode.Parse(body)!["session_id"].ShouldNotBeNull(body));

        (Read("root"), Read("edited"), Read("undone"), Read("play")).ShouldBe((Password, Password + "\n", Password, Hash("c" + Password)));
        Read("sudo.log").ShouldNotContain(Core);
        (await fixture.RunFailingAsync("run", "rerun", $"{run}")).ShouldMention("password ... again");
        await AssertAbsentAsync();

        string Read(string name) => File.ReadAllText(Path.Combine(hosts["sealed-1"].Root, "tmp", name));
    }

    [Theory]
    [InlineData("postgres")]
    [InlineData("mariadb")]
    public async Task SecretInput_InSql_ReachesRowsAndAccounts(string engine)
    {
        var maria = engine == "mariadb" ? await fixture.GetMariaDbAsync() : null;
        using var database = new DbaDatabase(fixture, maria);
        await database.CreateAsync("CREATE TABLE members (id int PRIMARY KEY, note varchar(99), level int); INSERT INTO members VALUES (7, '', 0)");
        await database.GrantAsync("users");
        await fixture.RunAsync("db", "edit", database.Name, "--allow-previews");
        var account = $"CREATE USER {database.Name}u {(maria is null ? "PASSWORD" : "IDENTIFIED BY")}";

        await RunAsync("prod", $$$"""
            database: {{{database.Name}}}
            steps:
              - sql: UPDATE members SET level = {{inputs.level}}, note = md5('{{inputs.password}}') WHERE id = {{inputs.level}}
                preview: auto
                rollback: auto
              - sql: {{{account}}} {{inputs.password}}
                irreversible: true
            """);

#pragma warning disable CA5351 // Both engines have it.
        var hash = Convert.ToHexStringLower(System.Security.Cryptography.MD5.HashData(Encoding.UTF8.GetBytes(Password)));
#pragma warning restore CA5351
        (await database.AdministerAsync("SELECT concat(level, ' ', note) FROM members;")).ShouldBe($"7 {hash}");
        await AssertAbsentAsync();
    }

    private static string Hash(string text) => Convert.ToHexStringLower(System.Security.Cryptography.SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    private async Task<long> RunAsync(string environment, string text)
    {
        var id = $"rb-{Guid.NewGuid():N}";
        var passwordFile = Path.Combine(Path.GetTempPath(), id);
        await File.WriteAllTextAsync(Path.Combine(Folder, id + ".yaml"), Header + text);
        await fixture.RunAsync("runbook", "apply", id + ".yaml");
        await File.WriteAllTextAsync(passwordFile, Password + "\n");
        try
        {
            var started = await fixture.RunAsync(
                "run", "start", id, "--env", environment, "-t", "dba-" + id, "--secret-file", "password=" + passwordFile, "--json");
            _shown.Append(started);
            var run = (long)JsonNode.Parse(started[started.IndexOf('{', StringComparison.Ordinal)..(started.LastIndexOf('}') + 1)])!["session_id"]!;
            await CompleteAsync(run);
            return run;
        }
        finally
        {
            File.Delete(passwordFile);
        }
    }

    private async Task CompleteAsync(long run)
    {
        var view = await fixture.Client.WaitUntilSettledAsync(run);
        while ($"{view["state"]}" == "waiting_for_approval")
        {
            _shown.Append(await fixture.RunAsync("approvals", $"{run}", "--as", "approver"));
            await fixture.Client.ApprovePendingRequestAsync(view);
            view = await fixture.Client.WaitUntilSettledAsync(run);
        }

        var logs = await fixture.RunAsync("run", "logs", $"{run}");
        $"{view["state"]}".ShouldBe("completed", logs + view);
        _shown.Append(logs).Append(view).Append(await VaultInstallationFixture.ReadEvidenceTextAsync(fixture.Installation, run));
    }

    private async Task AssertAbsentAsync()
    {
        _shown.Append(await VaultInstallationFixture.DumpDatabaseAsync(fixture.Installation));
        _shown.AppendJoin('\n', fixture.Webhook.Requests.Select(sent => sent.Body));
        _shown.ToString().Split('\n').Where(line => line.Contains(Core, StringComparison.Ordinal)).ShouldBeEmpty();
        VaultInstallationFixture.FindFilesContaining(fixture.Installation, Core).ShouldBeEmpty();
    }
}
