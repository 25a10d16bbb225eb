using System.CommandLine.Parsing;
using Cavra.Actors.Cli.Parsing;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Testing.Facts;
using YamlDotNet.RepresentationModel;

namespace Cavra.Actors.Cli.Tests.Terminal;

/// <summary>Tests aliases, typo suggestions and output formats.</summary>
public sealed class CommandLineTests
{
    [Theory]
    [InlineData("run view 7", "run show")]
    [InlineData("run ls --status failed --user ann --env prod --since 24h --server http://a", "run list")]
    [InlineData("run start rb-x --approval-mode once", "run start")]
    [InlineData("host rm web-1", "host remove")]
    [InlineData("host describe web-1", "host show")]
    [InlineData("credential set cred-a --env dev", "credential put")]
    [InlineData("repo sync ops", "source look")]
    [InlineData("webhook delete alerts", "hook remove")]
    [InlineData("service-account ls", "account list")]
    [InlineData("policy simulate p.yaml", "policy try")]
    [InlineData("policy validate p.yaml", "policy check")]
    [InlineData("evidence download INC-1 --file e.zip", "evidence get")]
    [InlineData("evidence export --since 30d -o e.zip", "evidence archive")]
    [InlineData("retention release --run 7", "retention lift")]
    [InlineData("selftest", "verify")]
    [InlineData("runbook apply -f a.yaml -f b.yaml", "runbook apply")]
    [InlineData("approval reject 7 --comment no", "approval reject")]
    [InlineData("investigation close INC-1 --summary done", "investigation close")]
    [InlineData("schedule create s --runbook rb-x -t T-1 --every 1h --timezone UTC --blackout x --read-only --env prod", "schedule add")]
    [InlineData("exec ls -la --color", "do")]
    [InlineData("do --cluster eu kubectl get pods --timeout 5s", "do")]
    [InlineData("do --json -- kubectl get pods --namespace shop", "do")]
    [InlineData("do -- grep --hsots x", "do")]
    [InlineData("run cancel 7 --reason --oops", "run cancel")]
    public void Parse_AliasOrDashedValue_SelectsCommandWithoutErrors(string line, string path)
    {
        using var cli = new CliTestHarness();

        var result = CliApplication.Parse(CliApplication.CreateRootCommand(cli.CreateContext()), line.Split(' '));

        UsageErrorFormatter.GetErrors(result).ShouldBeEmpty();
        CommandPaths.GetPath(result.CommandResult).ShouldBe(path);
    }

    [Theory]
    [InlineData("do --hsots web-1 -- uptime", "unknown option '--hsots'. Did you mean --hosts?")]
    [InlineData("run start --wacth", "unknown option '--wacth'. Did you mean --watch?")]
    [InlineData("run start rb-x -i a=1 --tiket=T-1", "unknown option '--tiket'. Did you mean --ticket?")]
    [InlineData("--as operator do -- uptime", "'--as' ... after the command ... cavra do --as")]
    [InlineData("--as=operator run list", "'--as' ... after the command ... cavra run list --as")]
    [InlineData("rnu list", "'rnu' ... cavra run?")]
    [InlineData("run lsit", "Did you mean cavra run list?")]
    [InlineData("run start rb-x --profile prod", "Valid values: prod-critical, prod-standard, staging-standard, dev-flex. Did you mean --env prod?")]
    [InlineData("run show 1 2", "unexpected argument '2'.")]
    public async Task Typo_IsReportedOnceWithoutRequest(string line, string expected)
    {
        await using var api = await StandInApi.StartAsync();
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync(line.Split(' '))).ShouldBe(2);

        var lines = cli.Error.TrimEnd().Split('\n');
        lines.Length.ShouldBe(2, cli.Error);
        lines[0].ShouldMention(expected);
        api.Requests.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("do kubectl delete pod a --namespace shop", "kubectl delete pod a --namespace shop", "")]
    [InlineData("do oc get pods -n shop --context=eu --cluster c --server s", "oc get pods -n shop --context=eu --cluster c --server s", "")]
    [InlineData("exec gh pr list --json id --jq . --no-stdin", "gh pr list --json id --jq . --no-stdin", "")]
    [InlineData("do --cluster eu --json helm list --namespace a --ticket=T-1", "helm list --namespace a", "--cluster --json --ticket")]
    [InlineData("do -nt T-1 --hosts=web-1 grep -n -- --reason x", "grep -n -- --reason x", "-n -t --hosts")]
    [InlineData("do --hosts web-1 cp -r a b dest --reason why --timeout 5s", "cp -r a b dest", "--hosts --reason --timeout")]
    [InlineData("do --hosts web-1 sed -i s/a/b/ -rn app.conf -h", "sed -i s/a/b/ -rn app.conf -h", "--hosts")]
    [InlineData("do --hosts web-1 curl localhost --output page.html -o x", "curl localhost --output page.html -o x", "--hosts")]
    [InlineData("do --hosts web-1 nginx -t", "nginx -t", "--hosts")]
    [InlineData("do --hosts web-1 base64 -- file", "base64 -- file", "--hosts")]
    [InlineData("do web-9 -t T-1 -- uptime", "web-9 uptime", "-t")]
    [InlineData("do kubectl+get+pods --cluster eu", "kubectl get pods", "--cluster")]
    [InlineData("do /opt/my+app/run --json", "/opt/my app/run --json", "")]
    public void Parse_DoWithoutSeparator_PassesNewerOptionsToTheCommand(string line, string command, string options)
    {
        using var cli = new CliTestHarness();

        var result = CliApplication.Parse(
            CliApplication.CreateRootCommand(cli.CreateContext()), [.. line.Split(' ').Select(w => w.Replace('+', ' '))]);

        UsageErrorFormatter.GetErrors(result).ShouldBeEmpty();
        string.Join(' ', result.GetRequiredValue<string[]>("COMMAND")).ShouldBe(command);
        string.Join(' ', result.Tokens.Where(t => t.Type == TokenType.Option).Select(t => t.Value)).ShouldBe(options);
    }

    [Theory]
    [InlineData("--hosts web-1 sort -r list", "--hosts web-1 -- sort -r list", "--hosts web-1 -r list -- sort")]
    [InlineData("web-1 ./fix --timeout 5 now --ticket T-1", "web-1 --ticket T-1 -- ./fix --timeout 5 now", "web-1 --ticket T-1 --timeout 5 -- ./fix now")]
    [InlineData("--cluster eu helm test $a --timeout=5s", "--cluster eu -- helm test '$a' --timeout=5s", "--cluster eu --timeout=5s -- helm test '$a'")]
    [InlineData("web-1 ./fix --token hunter2 now", "web-1 -- ./fix --token TOKEN now", "web-1 --token TOKEN -- ./fix now")]
    [InlineData("web-1 nginx --help", "web-1 -- nginx --help", "web-1 --help -- nginx")]
    public async Task Do_OptionOfEitherOwner_IsRefusedWithBothSpellings(string line, string forCommand, string forCavra)
    {
        await using var api = await StandInApi.StartAsync();
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync(["do", .. line.Split(' ')])).ShouldBe(ExitCodes.Usage, cli.Out);

        cli.Error.Split('\n').Where(text => text.StartsWith("    ", StringComparison.Ordinal))
            .ShouldBe([$"    cavra do {forCommand}", $"    cavra do {forCavra}"]);
        api.Requests.ShouldAllBe(request => request.Method == "GET");
    }

    [Fact]
    public void CreateRootCommand_NamedCommand_BuildsOnlyThatCommand()
    {
        using var cli = new CliTestHarness();
        foreach (var name in CliApplication.CreateRootCommand(cli.CreateContext()).Subcommands.Select(c => c.Name))
            CliApplication.CreateRootCommand(cli.CreateContext(), name).Subcommands.Select(c => c.Name).ShouldBe([name]);
    }

    [Theory]
    [InlineData("create", true)]
    [InlineData("update", false)]
    public async Task HostAddAlias_OnlyUpdateReplaces(string verb, bool mustBeNew)
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("PUT /api/v1/hosts/web-1", """{"name":"web-1"}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("host", verb, "web-1", "--address", "a", "--user", "u", "--env", "dev", "--key", "cred-a")).ShouldBe(0, cli.Error);

        (Client.ApiValue.Parse(api.GetSingleRequest("PUT", "/api/v1/hosts/web-1").Body)["version"].Number == 0).ShouldBe(mustBeNew);
    }

    [Fact]
    public async Task RunStart_MisspelledRunbook_SuggestsClosest()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("POST /api/v1/executions", """{"code":"runbook_not_found","detail":"Runbook rb-disk-presure not found."}""", 404)
            .AddResponse("GET /api/v1/runbooks", """{"items":[{"runbook_id":"rb-disk-full"},{"runbook_id":"rb-disk-pressure"}]}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "start", "rb-disk-presure")).ShouldBe(1);

        cli.Error.ShouldEndWith("not found.\n  To use rb-disk-pressure:\n    cavra run start rb-disk-pressure\n");
    }

    [Fact]
    public async Task RunbookRemove_UnknownRunbook_SuggestsRemovingNoOther()
    {
        const string NotFound = """{"code":"runbook_not_found","detail":"The runbook was not found."}""";
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/runbooks/rb-s1/removal", NotFound, 404)
            .AddResponse("DELETE /api/v1/runbooks/rb-s1", NotFound, 404)
            .AddResponse("GET /api/v1/runbooks", """{"items":[{"runbook_id":"rb-d1"}]}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("runbook", "remove", "rb-s1")).ShouldBe(1);

        cli.Error.ShouldContain("runbook_not_found");
        cli.Error.ShouldNotContain("remove rb-d1");
    }

    [Fact]
    public async Task RunStart_FileNameInsteadOfRunbook_SuggestsSavingIt()
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("POST /api/v1/executions", """{"code":"runbook_not_found","detail":"Runbook rb-restart.yaml not found."}""", 404);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "start", "restart.yaml", "-t", "FIX-1")).ShouldBe(1);

        cli.Error.ShouldContain("runbook apply restart.yaml");
    }

    [Theory]
    [InlineData(422, "")]
    [InlineData(500, "  trace t-1\n")]
    public async Task ApiError_IsPrintedOnce_WithTraceOnlyForServerErrors(int status, string trace)
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("POST /api/v1/executions",
            """
            {"code":"inputs_invalid","detail":"The input path is required.","errors":{"inputs.path":["is required."]},"trace_id":"t-1",
             "cause":{"kind":"missing_inputs","names":["path"]}}
            """, status);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "start", "rb-x")).ShouldBe(1);

        cli.Error.ShouldBe($"cavra: error: inputs_invalid: The input path is required.\n{trace}  Replace VALUE in:\n    cavra run start rb-x --input path=VALUE\n");
    }

    [Theory]
    [InlineData("run show 7 --web", "/executions/7")]
    [InlineData("runbook view rb-x --web", "/runbooks/rb-x")]
    [InlineData("approvals --web", "/approvals")]
    [InlineData("console", "/")]
    public async Task Web_OpensConsolePageWithoutRequest(string line, string path)
    {
        await using var api = await StandInApi.StartAsync();
        List<string> opened = [];
        using var cli = new CliTestHarness(api) { OpenBrowser = url => { opened.Add(url); return true; } };

        (await cli.RunAsync(line.Split(' '))).ShouldBe(0, cli.Error);

        opened.ShouldBe([api.Address + path]);
        api.Requests.ShouldBeEmpty();
    }

    [Fact]
    public void Yaml_AwkwardStrings_AreReadBackByYamlDotNet()
    {
        string[] values = ["plain text", "no", "007", "a: b # c", "- x", "", " pad ", "two\nlines\t\"q\" \\n", "\u001b[31m é \u202e 😀"];
        var json = JsonSerializer.SerializeToElement(new { items = new[] { new { values, empty = Array.Empty<int>() } } });

        var yaml = new YamlStream();
        yaml.Load(new StringReader(string.Join('\n', YamlOutputFormatter.FormatLines(json))));

        var read = ((YamlSequenceNode)yaml.Documents[0].RootNode["items"][0]["values"]).Cast<YamlScalarNode>().ToList();
        read.Select(node => node.Value).ShouldBe(values);
        read.Where(node => node.Style == YamlDotNet.Core.ScalarStyle.Plain).Select(node => node.Value).ShouldBe(["plain text"]);
    }

    [Theory]
    [InlineData(".ticket_id", 0, "INC-1\n", 1)]
    [InlineData(".[", 2, "", 0)]
    public async Task Jq_FiltersOutput_OrFailsBeforeAnyRequest(string expression, int exitCode, string output, int requests)
    {
        TestPrograms.Require("jq");
        await using var api = (await StandInApi.StartAsync()).AddResponse("POST /api/v1/executions", ApiResponseSamples.BuildSession());
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("run", "start", "rb-x", "--jq", expression)).ShouldBe(exitCode, cli.Error);

        cli.Out.ShouldBe(output);
        api.Requests.Count.ShouldBe(requests);
    }
}
