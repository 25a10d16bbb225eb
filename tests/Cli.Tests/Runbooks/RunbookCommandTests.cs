using System.Net;
using System.Net.Sockets;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Runbooks;

public sealed class RunbookCommandTests
{
    private const string Yaml = "# a comment\nrunbook_id: rb-x   # its id\ntitle: X\nsteps: []\n";

    [Fact]
    public async Task RunbookApply_YamlAndJson_SavesEachUnderItsId()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("PUT /api/v1/runbooks/rb-x", """{"runbook_id":"rb-x","version":2,"digest":"d","unchanged":false}""")
            .AddResponse("PUT /api/v1/runbooks/rb-y", """{"runbook_id":"rb-y","version":1,"digest":"d","unchanged":true}""", 201);
        using var cli = new CliTestHarness(api);
        cli.WriteFile("x.yaml", Yaml);
        cli.WriteFile("y.json", """{"runbook_id":"rb-y","title":"Y"}""");

        (await cli.RunAsync("runbook", "apply", "x.yaml", "y.json")).ShouldBe(0, cli.Error);

        api.GetSingleRequest("PUT", "/api/v1/runbooks/rb-x")
            .ShouldSatisfyAllConditions(r => r.Body.ShouldBe(Yaml), r => r.ContentType.ShouldBe("application/yaml"));
        api.GetSingleRequest("PUT", "/api/v1/runbooks/rb-y").ContentType.ShouldBe("application/json");
        cli.Out.ShouldBe("rb-x: version 2\nrb-y: version 1, unchanged\n");
    }

    [Fact]
    public async Task RunbookApply_DependenciesAndDependents_PrintsVersionsAndRefreshHint()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(
            "PUT /api/v1/runbooks/rb-x",
            """{"runbook_id":"rb-x","version":2,"uses":[{"runbook_id":"rb-a","version":3,"through":[]},{"runbook_id":"rb-b","version":1,"through":["rb-a"]}],"used_by":["runbook rb-z"]}"""
        );
        using var cli = new CliTestHarness(api);
        cli.WriteFile("x.yaml", Yaml);

        (await cli.RunAsync("runbook", "apply", "x.yaml")).ShouldBe(0, cli.Error);

        cli.Out.ShouldBe("rb-x: version 2, uses rb-a version 3\n");
        cli.Error.ShouldMention($"rb-z ... earlier version ... {CliExecutable.Name} runbook refresh rb-z");
    }

    [Fact]
    public async Task RunbookApply_InterdependentFiles_SavesDependenciesFirst()
    {
        await using var api = await StandInApi.StartAsync();
        foreach (var id in new[] { "rb-a", "rb-b", "rb-c" }) api.AddResponse($"PUT /api/v1/runbooks/{id}", $$"""{"runbook_id":"{{id}}","version":1}""");
        using var cli = new CliTestHarness(api);
        cli.WriteFile("a.yaml", "runbook_id: rb-a\nsteps: [{name: A, use: rb-c}, {name: B, use: rb-elsewhere}]\n");
        cli.WriteFile("b.yaml", "runbook_id: rb-b\nsteps: [{name: A, use: rb-a}]\n");
        cli.WriteFile("c.json", """{"runbook_id":"rb-c","steps":[{"name":"A","use":"rb-b"}]}""");

        (await cli.RunAsync("runbook", "apply", "b.yaml", "a.yaml", "c.json")).ShouldBe(0, cli.Error);

        // The files form a cycle. The CLI leaves it to the server to reject that.
        cli.Out.ShouldBe("rb-c: version 1\nrb-a: version 1\nrb-b: version 1\n");
    }

    [Fact]
    public async Task RunbookRefresh_ResavesSourceWithIfMatch()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/runbooks/rb-x", """{"runbook_id":"rb-x","version":1,"digest":"d1","content_type":"application/yaml","source":"title: X\n"}""")
            .AddResponse("PUT /api/v1/runbooks/rb-x", """{"runbook_id":"rb-x","version":2,"uses":[{"runbook_id":"rb-a","version":3,"through":[]}]}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("runbook", "refresh", "rb-x")).ShouldBe(0, cli.Error);

        var put = api.GetSingleRequest("PUT", "/api/v1/runbooks/rb-x");
        (put.Body, put.ContentType, put.IfMatch).ShouldBe(("title: X\n", "application/yaml", "\"d1\""));
        cli.Out.ShouldBe("rb-x: version 2, uses rb-a version 3\n");
    }

    [Fact]
    public async Task RunbookShow_PrintsDependenciesAndRefreshHint()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(
            "GET /api/v1/runbooks/rb-x",
            """{"runbook_id":"rb-x","version":1,"digest":"d","source":"title: X\n","uses":[{"runbook_id":"rb-a","version":1,"newest_version":1,"through":[]},{"runbook_id":"rb-b","version":1,"newest_version":4,"through":["rb-a"]},{"runbook_id":"rb-c","version":2,"newest_version":null,"through":[]}]}"""
        );
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("runbook", "show", "rb-x")).ShouldBe(0, cli.Error);

        cli.Error.ShouldContain("uses rb-a version 1\n");
        cli.Error.ShouldMention($"rb-b version 1 ... rb-a ... version 4 ... {CliExecutable.Name} runbook refresh rb-a rb-x\n");
        cli.Error.ShouldContain("uses rb-c version 2, which was removed\n");
    }

    [Fact]
    public async Task RunbookRetire_PrintsRemainingDependents()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(
            "POST /api/v1/runbooks/rb-x/retire", """{"runbook_id":"rb-x","state":"retired","used_by":["schedule nightly","runbook rb-z"]}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("runbook", "retire", "rb-x")).ShouldBe(0, cli.Error);

        cli.Error.ShouldMention("schedule nightly ... no longer");
        cli.Error.ShouldMention("runbook rb-z ... own copy");
    }

    [Fact]
    public async Task RunbookApply_InvalidDocument_PrintsProblems()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(
            "PUT /api/v1/runbooks/rb-x",
            """{"status":400,"code":"validation_failed","detail":"not a runbook","problems":[{"line":4,"column":8,"path":"steps","message":"at least one step"}]}""",
            400
        );
        using var cli = new CliTestHarness(api);
        cli.WriteFile("x.yaml", Yaml);

        (await cli.RunAsync("runbook", "apply", "x.yaml")).ShouldBe(1);

        cli.Error.ShouldContain("validation_failed: not a runbook");
        cli.Error.ShouldContain("line 4, column 8: steps: at least one step");
    }

    [Fact]
    public async Task RunbookApply_SingleProblem_PrintsItOnce()
    {
        const string Detail = "line 3, column 7: title: Must be text, not nothing.";
        await using var api = (await StandInApi.StartAsync()).AddResponse(
            "PUT /api/v1/runbooks/rb-x",
            $$"""{"status":400,"code":"validation_failed","detail":"{{Detail}}","errors":{"title":["Must be text, not nothing."]},"problems":[{"line":3,"column":7,"path":"title","message":"Must be text, not nothing."}]}""",
            400
        );
        using var cli = new CliTestHarness(api);
        cli.WriteFile("x.yaml", Yaml);

        (await cli.RunAsync("runbook", "apply", "x.yaml")).ShouldBe(1);

        cli.Error.Split("\n  To ")[0].ShouldBe("cavra: error: validation_failed: " + Detail);
    }

    [Fact]
    public async Task RunbookApply_MalformedIdLine_PrintsLocation()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(
            "POST /api/v1/runbooks/validate",
            """{"valid":false,"problems":[{"line":1,"column":12,"path":"","message":"The line contains a non-breaking space."}]}"""
        );
        using var cli = new CliTestHarness(api);
        cli.WriteFile("x.yaml", "runbook_id:\u00A0rb-x\ntitle: X\n");

        (await cli.RunAsync("runbook", "apply", "x.yaml")).ShouldBe(2);

        cli.Error.Trim().ShouldMention("x.yaml:1:12 ... non-breaking space");
    }

    [Theory]
    [InlineData("x.json", "{")]
    [InlineData("x.json", "[]")]
    public async Task RunbookApply_MissingIdOrFile_SendsNoRequest(string name, string content)
    {
        await using var api = await StandInApi.StartAsync();
        using var cli = new CliTestHarness(api);
        cli.WriteFile(name, content);

        (await cli.RunAsync("runbook", "apply", name)).ShouldBe(2);
        (await cli.RunAsync("runbook", "apply", "absent.yaml")).ShouldBe(2);

        api.Requests.ShouldBeEmpty();
    }

    [Fact]
    public async Task RunbookValidate_InvalidFile_PrintsLocationAndExitsWith1()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("POST /api/v1/runbooks/validate", """{"valid":true,"problems":[]}""")
            .AddResponse("POST /api/v1/runbooks/validate", """{"valid":false,"problems":[{"line":2,"column":1,"path":"titel","message":"unknown field"}]}""");
        using var cli = new CliTestHarness(api);
        cli.WriteFile("x.yaml", Yaml);

        (await cli.RunAsync("runbook", "validate", "x.yaml")).ShouldBe(0, cli.Error);
        (await cli.RunAsync("runbook", "validate", "x.yaml")).ShouldBe(1);

        cli.Out.ShouldBe("x.yaml: valid\nx.yaml:2:1: titel: unknown field\n");
    }

    [Fact]
    public async Task RunbookValidate_ValidFile_PrintsApprovalsPerEnvironment()
    {
        const string GatedPreviewJson = """
            {"problems":[],"steps":[{"gate":{"quorum":"1 of approver","automatic":false},"rules":[
              {"id":"gate.per-phase","reason":"The phase."},{"id":"gate.below-confidence","reason":"Step 1 requires approval: confidence 0 is below the threshold 0.95 for auto-approval."}]}]}
            """;
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("POST /api/v1/runbooks/validate", """{"valid":true,"problems":[]}""")
            .AddResponse("POST /api/v1/executions/preview", """{"problems":[{"code":"environment_not_allowed","detail":"Not here."}]}""")
            .AddResponse("POST /api/v1/executions/preview", GatedPreviewJson)
            .AddResponse("POST /api/v1/executions/preview", """{"problems":[{"code":"rollback_required","detail":"Missing for step 1."}]}""");
        using var cli = new CliTestHarness(api);
        cli.WriteFile("x.yaml", Yaml);

        (await cli.RunAsync("runbook", "validate", "x.yaml")).ShouldBe(0, cli.Error);

        cli.Out.ShouldBe("x.yaml: valid\n");
        cli.Error.ShouldBe("""
              staging  requires approval (1 of approver): Step 1 requires approval: confidence 0 is below the threshold 0.95 for auto-approval.
              prod     denied: Missing for step 1.

            """);
    }

    [Fact]
    public async Task RunbookValidate_Offline_AppliesSameRules()
    {
        using var cli = new CliTestHarness();
        cli.WriteFile("good.yaml", "runbook_id: rb-good\ntitle: Good\nsteps:\n  - {name: A, command: [ls]}\n");
        cli.WriteFile("bad.yaml", "runbook_id: rb-bad\ntitle: Bad\nsteps:\n  - {name: A, comand: [ls]}\n");
        cli.WriteFile("user.yaml", "runbook_id: rb-user\ntitle: User\nsteps:\n  - {name: A, use: rb-bad}\n");

        (await cli.RunAsync("runbook", "validate", "good.yaml")).ShouldBe(0, cli.Error);
        (await cli.RunAsync("runbook", "validate", "bad.yaml", "user.yaml")).ShouldBe(1);

        cli.Out.ShouldContain("good.yaml: valid\nbad.yaml:4:");
        cli.Out.ShouldContain("Did you mean command?");
        cli.Error.ShouldContain("validated offline");
    }

    [Fact]
    public async Task RunbookValidate_NonUtf8File_ReportsItAndContinues()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("POST /api/v1/runbooks/validate", """{"valid":true,"problems":[]}""");
        using var cli = new CliTestHarness(api);
        await File.WriteAllBytesAsync(cli.WriteFile("latin.yaml", ""), [.. "title: Red"u8, 0xE9, .. "marrer\n"u8]);
        cli.WriteFile("good.yaml", Yaml);

        (await cli.RunAsync("runbook", "validate", "latin.yaml", "absent.yaml", "good.yaml")).ShouldBe(1);

        cli.Out.ShouldContain("latin.yaml:1:11: the file is not UTF-8 (byte E9)");
        cli.Out.ShouldContain("cannot read absent.yaml");
        cli.Out.ShouldEndWith("good.yaml: valid\n");
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    public async Task RunbookValidate_ByteOrderMark_SendsPlainUtf8(string encoding)
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("POST /api/v1/runbooks/validate", """{"valid":true,"problems":[]}""");
        using var cli = new CliTestHarness(api);
        await File.WriteAllTextAsync(cli.WriteFile("x.yaml", ""), Yaml, System.Text.Encoding.GetEncoding(encoding));

        (await cli.RunAsync("runbook", "validate", "x.yaml")).ShouldBe(0, cli.Error);

        api.GetSingleRequest("POST", "/api/v1/runbooks/validate").Body.ShouldBe(Yaml);
    }

    [Theory]
    [InlineData("""{"runbook_id":"rb-x","title":"X"}""")]
    [InlineData("{runbook_id: rb-x, title: X}")]
    [InlineData("  runbook_id: rb-x\n  title: X\n")]
    public async Task RunbookApply_FlowStyleOrIndentedYaml_FindsId(string yaml)
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("PUT /api/v1/runbooks/rb-x", """{"runbook_id":"rb-x","version":1}""");
        using var cli = new CliTestHarness(api);
        cli.WriteFile("x.yaml", yaml);

        (await cli.RunAsync("runbook", "apply", "x.yaml")).ShouldBe(0, cli.Error);
    }

    private const string DependencyYaml = "runbook_id: rb-used\ntitle: U\ninputs: [{name: host, pattern: '[a-z]+'}]\nsteps: [{name: S, command: [ls, '{{inputs.host}}']}]\n";
    private const string DependentYaml = "runbook_id: rb-user\ntitle: T\nsteps:\n  - {name: Use, use: rb-used, with: {host: HOST}}\n";

    /// <summary>A runbook can be validated before the runbook that it uses has been saved.</summary>
    [Fact]
    public async Task RunbookValidate_UnsavedDependency_ReadsItFromArgumentsOrDirectory()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/runbooks?limit=200", """{"items":[],"next_cursor":null}""")
            .AddResponse("POST /api/v1/runbooks/validate", """{"valid":true,"problems":[]}""");
        using var cli = new CliTestHarness(api);
        cli.WriteFile("user.yaml", DependentYaml.Replace("HOST", "web", StringComparison.Ordinal));
        cli.WriteFile("bad.yaml", DependentYaml.Replace("HOST", "WEB", StringComparison.Ordinal));
        cli.WriteFile("used.yaml", DependencyYaml);
        cli.WriteFile("other.yaml", "\u0001");

        (await cli.RunAsync("runbook", "validate", "user.yaml")).ShouldBe(0, cli.Out + cli.Error);
        (await cli.RunAsync("runbook", "validate", "user.yaml", "used.yaml")).ShouldBe(0, cli.Out + cli.Error);
        (await cli.RunAsync("runbook", "validate", "bad.yaml")).ShouldBe(1);

        cli.Out.ShouldMention("user.yaml: warning: rb-used ... not saved ... used.yaml");
        cli.Out.ShouldContain("runbook apply user.yaml used.yaml\nuser.yaml: valid\nused.yaml: valid\n");
        cli.Out.ShouldContain("bad.yaml:4:44: steps[0].with.host: host of rb-used must match [a-z]+.");
    }

    [Fact]
    public async Task RunbookValidate_Offline_RefusesInlineSecrets()
    {
        using var cli = new CliTestHarness();
        cli.WriteFile("x.yaml", "runbook_id: rb-x\ntitle: T\ninputs: [{name: password}]\nsteps:\n- {name: S, command: [curl, -u, 'admin:hunter2', x]}\n");

        (await cli.RunAsync("runbook", "validate", "x.yaml")).ShouldBe(1, cli.Out + cli.Error);

        cli.Out.ShouldMention("x.yaml:5:40 ... token");
    }

    [Fact]
    public async Task RunbookApply_FolderWithCredentialFile_UploadsNothing()
    {
        await using var api = await StandInApi.StartAsync();
        using var cli = new CliTestHarness(api);
        cli.WriteFile("x.yaml", "runbook_id: rb-x\nsteps: [{folder: ops, command: [ls]}]\n");
        Directory.CreateDirectory(Path.Combine(cli.Folder, "ops"));
        cli.WriteFile("ops/.env", "MAIL_LOGIN=plainword\n");

        (await cli.RunAsync("runbook", "apply", "x.yaml")).ShouldBe(2, cli.Out + cli.Error);

        cli.Error.ShouldContain("ops/.env:1:1");
    }

    [Fact]
    public async Task RunbookValidate_UnknownDependency_PrintsSearchedLocations()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/runbooks?limit=200", """{"items":[{"runbook_id":"rb-use"}],"next_cursor":null}""");
        using var cli = new CliTestHarness(api);
        cli.WriteFile("user.yaml", DependentYaml);

        (await cli.RunAsync("runbook", "validate", "user.yaml")).ShouldBe(1);

        cli.Out.ShouldMention("Unknown runbook rb-used ... rb-use?");
    }

    [Fact]
    public async Task RunbookValidate_CircularDependency_Fails()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /api/v1/runbooks?limit=200", """{"items":[],"next_cursor":null}""");
        using var cli = new CliTestHarness(api);
        foreach (var (id, uses) in new[] { ("a", "b"), ("b", "c"), ("c", "b") })
            cli.WriteFile($"{id}.yaml", $"{{runbook_id: rb-{id}, title: T, steps: [{{name: S, use: rb-{uses}}}]}}\n");

        (await cli.RunAsync("runbook", "validate", "a.yaml")).ShouldBe(1);

        cli.Out.ShouldContain("A runbook cannot include itself: rb-b -> rb-c -> rb-b.");
    }

    [Theory]
    [InlineData("tools", 2, "tools is not a valid HTTP or HTTPS URL")]
    [InlineData("ftp://tools/mcp", 2, "ftp://tools/mcp is not a valid HTTP or HTTPS URL")]
    [InlineData("http://127.0.0.1:{0}/mcp", 1, "could not list the tools of")]
    public async Task RunbookTools_InvalidOrUnreachableUrl_PrintsOneLineError(string url, int exitCode, string expected)
    {
        // Bind the port to reserve it, but do not listen, so that connections are refused.
        using var closed = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        using var cli = new CliTestHarness();

        (await cli.RunAsync("runbook", "tools", string.Format(CultureInfo.InvariantCulture, url, ((IPEndPoint)closed.LocalEndPoint!).Port)))
            .ShouldBe(exitCode, cli.Error);

        cli.Error.TrimEnd().ShouldSatisfyAllConditions(e => e.ShouldContain(expected), e => e.ShouldNotContain("\n"));
    }
}
