using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Hosts;

public sealed class HostCommandTests
{
    private const string HostKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPkU0MJMOgCg4N5TgpJguJ7ZQe9GMtAymc/2Se4eU/kc";
    private const string Fingerprint = "SHA256:bRlUo1gyVlEFsbrbGfLNxT5FrSuR1v1gG02Y4wXK+j8";
    private const string HostJson = """
        {"name":"web-1","address":"127.0.0.1","port":2222,"user":"deploy","jump_host":null,"key_credential":"ssh-dev","host_keys":[],
         "host_key_fingerprints":[],"labels":{"role":"web","site":"fra"},"environment":"dev","source":null,"missing_since":null,"version":7,
         "updated_at":"2026-01-02T12:00:00.000Z","updated_by":"ada"}
        """;

    [Fact]
    public async Task HostAdd_SendsGivenOptionsWithoutOverwriting()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("PUT /api/v1/hosts/web-1", HostJson, 201);
        using var cli = new CliTestHarness(api);

        var exitCode = await cli.RunAsync(
            "host", "add", "web-1", "--address", "127.0.0.1", "--port", "2222", "--user", "deploy", "--key", "ssh-dev", "--host-key", HostKey,
            "--label", "role=web", "--label", "site=fra", "--environment", "dev", "--jump", "gate");

        exitCode.ShouldBe(0, cli.Error);
        var body = JsonDocument.Parse(api.GetSingleRequest("PUT", "/api/v1/hosts/web-1").Body).RootElement;
        body.GetProperty("host_keys")[0].GetString().ShouldBe(HostKey);
        body.GetProperty("labels").GetProperty("site").GetString().ShouldBe("fra");
        body.GetProperty("jump_host").GetString().ShouldBe("gate");
        (body.GetProperty("port").GetInt32(), body.GetProperty("version").GetInt32()).ShouldBe((2222, 0));
        cli.Out.ShouldContain("deploy@127.0.0.1:2222");
        cli.Error.ShouldContain("cavra host scan web-1");
    }

    [Theory]
    [InlineData(7, "succeeded", false)]
    [InlineData(7, "failed", true)]
    [InlineData(6, "succeeded", true)]
    public async Task HostShow_Preview_HasARowOnlyIfItFailedOrNoStepFollowed(int run, string state, bool isListed)
    {
        var history = $$"""
            {"items":[{"session_id":7,"step_number":2,"step_name":"Edit","state":"succeeded"},
                      {"session_id":{{run}},"step_number":1,"step_name":"What would change: Edit","is_generated":true,"state":"{{state}}"}]}
            """;
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/hosts/web-1", HostJson)
            .AddResponse("GET /api/v1/hosts/web-1/history?limit=20", history);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("host", "show", "web-1")).ShouldBe(0, cli.Error);

        cli.Out.AsSpan().Count("Edit").ShouldBe(isListed ? 2 : 1);
    }

    [Fact]
    public async Task HostShow_CertificateHost_ShowsItsLoginAndSshOptions()
    {
        const string Host = """{"name":"web-1","certificate":true,"login_from":"192.0.2.7","key_exchange":"curve25519-sha256"}""";
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/hosts/web-1", Host)
            .AddResponse("GET /api/v1/hosts/web-1/history?limit=20", """{"items":[]}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("host", "show", "web-1")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("by certificate from 192.0.2.7");
        cli.Out.ShouldContain("key exchange curve25519-sha256");
    }

    [Theory]
    [InlineData("prod", """{"can_choose_alone":true}""", 200, false)]
    [InlineData("prod", """{"can_choose_alone":false}""", 200, true)]
    [InlineData("prod", """{"code":"not_found"}""", 404, true)]
    [InlineData("staging", """{"can_choose_alone":true}""", 200, true)]
    public async Task HostAdd_PresetNotChosenYet_StartsNoProdRun(string environment, string preset, int status, bool isTested)
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/hosts/web-1", """{"code":"not_found"}""", 404)
            .AddResponse("PUT /api/v1/hosts/web-1", HostJson, 201).AddResponse("GET /api/v1/policy/preset", preset, status)
            .AddResponse("POST /api/v1/hosts/web-1/test", ApiResponseSamples.BuildSession(), 201)
            .AddResponse("GET /api/v1/executions/7", ApiResponseSamples.BuildSession("completed"));
        using var cli = new CliTestHarness(api);

        var exitCode = await cli.RunAsync(
            "host", "add", "web-1", "--user", "deploy", "--key", "k", "--host-key", HostKey, "--env", environment, "--yes");

        exitCode.ShouldBe(0, cli.Error);
        api.Requests.Any(request => request.Method == "POST").ShouldBe(isTested);
        cli.Error.Contains("cavra policy preset", StringComparison.Ordinal).ShouldBe(!isTested);
    }

    [Theory]
    [InlineData("host", "add", "web-1", "--user", "deploy")]
    [InlineData("host", "add", "web-1", "--user", "deploy", "--environment", "moon")]
    [InlineData("host", "add", "web-1", "--user", "deploy", "--environment", "dev", "--label", "web")]
    [InlineData("host", "import", "absent.ini")]
    [InlineData("host", "import", "-")]
    public async Task Host_InvalidArguments_SendsNoRequest(params string[] args)
    {
        await using var api = await StandInApi.StartAsync();
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync(args)).ShouldBe(2);

        api.Requests.ShouldBeEmpty();
    }

    [Fact]
    public async Task HostList_MultiplePages_ReadsAllPages()
    {
        const string ListRequest = "GET /api/v1/hosts?limit=200&label=role%3Dweb%2Csite%3Dfra&environment=dev";
        var second = HostJson.Replace("web-1", "web-2", StringComparison.Ordinal);
        await using var api = (await StandInApi.StartAsync())
            .AddResponse(ListRequest, $$"""{"items":[{{HostJson}}],"next_cursor":"abc"}""")
            .AddResponse(ListRequest + "&cursor=abc", $$"""{"items":[{{second}}],"next_cursor":null}""");
        using var table = new CliTestHarness(api);
        using var json = new CliTestHarness(api);
        string[] args = ["host", "list", "--label", "role=web", "--label", "site=fra", "--environment", "dev"];

        (await table.RunAsync(args)).ShouldBe(0, table.Error);
        (await json.RunAsync([.. args, "-o", "json"])).ShouldBe(0, json.Error);

        table.Out.ShouldContain("web-2");
        table.Out.ShouldContain("role=web, site=fra");
        table.Out.ShouldContain("no host key");
        JsonDocument.Parse(json.Out).RootElement.GetProperty("items").GetArrayLength().ShouldBe(2);
    }

    [Theory]
    [InlineData("prod/hosts")]
    [InlineData("prod/")]
    public async Task HostImport_AnsibleInventory_SendsItsVariablesButNoSecret(string path)
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("POST /api/v1/hosts/import?source=s", """{"source":"s"}""");
        using var cli = new CliTestHarness(api);
        cli.WriteFile("prod/hosts", "web-1\nweb-2 ansible_password=plainword\n");
        cli.WriteFile("prod/host_vars/web-1/main.yml", "ansible_port: 2232\nstripe: plainword\n");

        (await cli.RunAsync("host", "import", path, "--source", "s")).ShouldBe(0, cli.Error);

        api.Requests.Single().Body.ShouldContain("2232");
        api.Requests.Single().Body.ShouldNotContain("plainword");
    }

    [Fact]
    public async Task HostImport_SendsFileBytesWithDirectoryAndFileAsSource()
    {
        const string ResponseJson = """
            {"dry_run":true,"source":"s","added":["web-1"],"changed":[{"name":"web-2","fields":["address"]}],"missing":["web-3"],"unchanged":4,
             "warnings":["w"]}
            """;
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("POST /api/v1/hosts/import?source=prod%2Fhosts.csv&format=csv&environment=prod&dry_run=true", ResponseJson);
        using var cli = new CliTestHarness(api);
        cli.WriteFile("prod/hosts.csv", "name\nweb-1\n");

        (await cli.RunAsync("host", "import", "prod/hosts.csv", "--environment", "prod", "--dry-run")).ShouldBe(0, cli.Error);

        var sent = api.Requests.Single();
        (sent.Body, sent.ContentType).ShouldBe(("name\nweb-1\n", "application/octet-stream"));
        foreach (var line in new[] { "+ web-1", "~ web-2: address", "? web-3 is missing", "1 added, 1 changed, 1 missing, 4 unchanged" })
            cli.Out.ShouldContain(line);
    }

    [Theory]
    [InlineData("yes\n", 0, true)]
    [InlineData("no\n", 1, false)]
    [InlineData("\n", 1, false)]
    public async Task HostScan_Interactive_SavesKeysOnlyAfterConfirmation(string input, int exitCode, bool shouldSave)
    {
        await using var api = AddHostRoutes(await StandInApi.StartAsync());
        using var cli = UseFakeKeyscan(new CliTestHarness(api) { CanPrompt = true, Input = input });

        (await cli.RunAsync("host", "scan", "web-1")).ShouldBe(exitCode, cli.Error);

        cli.Out.ShouldContain("new     ssh-ed25519 " + Fingerprint);
        api.Requests.Count(r => r.Method == "PUT").ShouldBe(shouldSave ? 1 : 0);
        if (!shouldSave) return;
        var body = JsonDocument.Parse(api.GetSingleRequest("PUT", "/api/v1/hosts/web-1").Body).RootElement;
        (body.GetProperty("host_keys")[0].GetString(), body.GetProperty("version").GetInt64()).ShouldBe((HostKey, 7));
        body.GetProperty("labels").GetProperty("role").GetString().ShouldBe("web");
    }

    [Fact]
    public async Task HostScan_NonInteractive_SavesOnlyWithYesOption()
    {
        await using var api = AddHostRoutes(await StandInApi.StartAsync());
        using var unconfirmed = UseFakeKeyscan(new CliTestHarness(api));
        using var confirmed = UseFakeKeyscan(new CliTestHarness(api));

        (await unconfirmed.RunAsync("host", "scan", "web-1")).ShouldBe(2);
        api.Requests.ShouldNotContain(r => r.Method == "PUT");

        (await confirmed.RunAsync("host", "scan", "web-1", "--yes", "-o", "json")).ShouldBe(0, confirmed.Error);
        var output = JsonDocument.Parse(confirmed.Out).RootElement;
        (output.GetProperty("stored").GetBoolean(), output.GetProperty("host_key_fingerprints")[0].GetString()).ShouldBe((true, Fingerprint));
    }

    private static StandInApi AddHostRoutes(StandInApi api) => api.AddResponse("GET /api/v1/hosts/web-1", HostJson).AddResponse("PUT /api/v1/hosts/web-1", HostJson);

    // Replaces OpenSSH's `ssh-keyscan` with a script that prints output in the same format.
    private static CliTestHarness UseFakeKeyscan(CliTestHarness cli)
    {
        var program = cli.WriteFile("ssh-keyscan", $"""
            #!/bin/sh
            [ "$*" = "-T 5 -p 2222 127.0.0.1" ] || exit 9
            echo "# 127.0.0.1:2222 SSH-2.0-OpenSSH_9.2p1"
            echo "[127.0.0.1]:2222 {HostKey}"
            """);
        File.SetUnixFileMode(program, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        return cli.WithVariable("PATH", cli.Folder);
    }
}
