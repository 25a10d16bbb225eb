using System.CommandLine.Parsing;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Parsing;
using Cavra.Actors.Cli.Refusals;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Tests.Refusals;

public sealed class NextStepTests
{
    private const string Unlisted = """
        {"code":"policy_denied","runbook_id":"rb-a","cause":{"kind":"unlisted_program","profile":"prod-standard"},
         "rules":[{"id":"scope.allow-list","reason":"zfs is not on the allow-list of prod-standard."}],
         "detail":"Step 1 (A) is denied: zfs is not on the allow-list of prod-standard. To allow it, add it to `allow` in data.yaml (line 3)."}
        """;

    /// <summary>The codes that only workers and browsers receive.</summary>
    private static readonly ApiError[] OtherClientsCodes =
    [
        ApiError.OriginNotAllowed, ApiError.WorkerMismatch, ApiError.ChannelClosed, ApiError.LeaseReplayed, ApiError.MalformedFrame,
        ApiError.OutOfOrder, ApiError.StaleAssignment,
    ];

    [Theory]
    [InlineData("run start rb-a --env prod -t INC-1 --mode once -i a=1")]
    [InlineData("do --hosts web-1 --as operator -- ls -l")]
    [InlineData("approve 7 --role sre")]
    [InlineData("runbook remove rb-a")]
    [InlineData("schedule add nightly --runbook rb-a --every 1h")]
    [InlineData("policy proposal accept pol-1")]
    [InlineData("runbook apply a.yaml b.md")]
    [InlineData("policy propose p.yaml -r zfs")]
    [InlineData("host import hosts.csv")]
    public void FindSteps_EveryErrorCode_OffersCommandsThatParse(string line)
    {
        using var cli = new CliTestHarness();
        var context = cli.CreateContext();
        var root = CliApplication.CreateRootCommand(context);
        using var api = new ApiClient(new(new("http://127.0.0.1:1"), "t") { IsDevelopment = line.Contains("--as", StringComparison.Ordinal) }, context.Delay, _ => { });
        var call = new ApiCommandContext(context, api, new CliOutputPrinter(context, false), CliApplication.Parse(root, line.Split(' ')), default);

        // Only an import can be refused as an import. No server sends cluster_upgrading, whose code stays reserved.
        foreach (var code in ApiError.All.Except(OtherClientsCodes).Where(c => c.Value is not "cluster_upgrading")
            .Where(c => c != ApiError.HostsNotImported || line.Contains("import", StringComparison.Ordinal)))
        {
            var steps = NextStepCatalog.FindSteps(code, new RefusedCommand(call, default));

            steps.ShouldNotBeEmpty($"add {code} to {nameof(NextStepCatalog)}");
            foreach (var step in steps)
            {
                var words = CommandLineParser.SplitCommandLine(step.Command.Split(" < ")[0].Replace('\'', '"')).Skip(1).Select(word => word == "ENV" ? "prod" : word);
                UsageErrorFormatter.GetErrors(CliApplication.Parse(root, [.. words])).ShouldBeEmpty($"{code}: {step.Command}");
            }
        }
    }

    [Theory]
    [InlineData("run start rb-a -p dev-flex -t T-1 -i a=it's+b", """{"code":"hosts_invalid","cause":{"kind":"wrong_environment","names":["w"],"environments":["prod"]}}""",
        @"cavra run start rb-a -t T-1 -i 'a=it'\''s b' --env prod")]
    [InlineData("run start -t T-1 rb-a -p dev-flex", """{"code":"inputs_invalid","cause":{"kind":"missing_inputs","names":["path"]}}""",
        "cavra run start rb-a -t T-1 -p dev-flex --input path=VALUE")]
    [InlineData("run start rb-a -p prod-standard -t T-1 -i a=b", Unlisted, "cavra policy suggest rb-a -i a=b --profile prod-standard --propose")]
    [InlineData("run start rb-a -p dev-flex -t T-1 --emergency down", """{"code":"emergency_refused","detail":"No."}""", "cavra run start rb-a -p dev-flex -t T-1")]
    [InlineData("run start rb-a -p dev-flex -t T-1", """{"code":"ticket_busy","detail":"Busy.","session_id":6}""", "cavra run show 6")]
    [InlineData("do --run 7 --hosts web-1 zfs get a+b", Unlisted,
        @"cavra policy suggest --command 'zfs get '\''a b'\''' --hosts web-1 --env prod --propose")]
    [InlineData("do --run 7 rm -f a", """{"code":"rollback_required","detail":"No."}""", "cavra do --run 7 --no-rollback 'No command undoes it' -- rm -f a")]
    [InlineData("do --run 7 -- kubectl delete pod a", """{"code":"rollback_required","detail":"No."}""", "cavra do --run 7 --rollback auto -- kubectl delete pod a")]
    [InlineData("do --run 7 --hosts wbe-1 uptime", """{"code":"hosts_invalid","cause":{"kind":"unknown_target","names":["wbe-1"],"suggestion":"web-1"}}""",
        "cavra do --run 7 --hosts web-1 -- uptime")]
    [InlineData("run start rb-a -p prod-standard -t T-1", """{"code":"environment_not_allowed","cause":{"kind":"environment_choice","environments":["dev","staging"]}}""",
        "cavra run start rb-a -t T-1 --env staging")]
    [InlineData("do --run 7 reboot",
        """{"code":"policy_denied","cause":{"kind":"deny_rule","names":["a"]},"rules":[{"id":"scope.allow-list"}]}""", "cavra policy show")]
    [InlineData("do --run 7 -t auto:a uptime", """{"code":"forbidden","cause":{"kind":"personal_investigation"}}""", "cavra do --run 7 -- uptime")]
    [InlineData("do --run 7 reboot", """{"code":"quorum_unsatisfiable","quorum":"1 of approver"}""", "cavra user invite EMAIL --role approver")]
    [InlineData("do --run 7 reboot", """{"code":"quorum_unsatisfiable","detail":"Too complex."}""", "cavra policy show")]
    [InlineData("run cancel 7", "{}", "cavra run cancel 7 --reason TEXT")]
    public async Task Refusal_OffersCommandWithTheUsersArguments(string line, string problem, string expected)
    {
        var error = await RefuseAsync(line, problem);

        error.Split('\n').ShouldContain("    " + expected, error);
        error.ShouldNotContain("add it to `allow`");
    }

    [Fact]
    public async Task Retry_CommandLineHasSecrets_DoesNotRepeatThem()
    {
        var error = await RefuseAsync(
            "run start rb-a -p dev-flex -t T-1 --token opaque-1 -i db_password=hunter2 --reason ghp_abcdefghijklmnopqrstuvwxyz0123456789",
            """{"code":"rate_limited","detail":"Slow down."}""");

        error.ShouldContain("cavra run start rb-a -p dev-flex -t T-1 --token TOKEN -i ");
        foreach (var secret in (string[])["opaque-1", "hunter2", "ghp_abc"]) error.ShouldNotContain(secret);
    }

    [Fact]
    public async Task ValidationError_NamesTheOption()
    {
        var error = await RefuseAsync(
            "run start rb-a -p dev-flex -t T-1", """{"code":"validation_failed","detail":"ticket_id: is too long","errors":{"ticket_id":["is too long"]}}""");

        error.ShouldStartWith("cavra: error: validation_failed: --ticket: is too long\n");
    }

    [Fact]
    public async Task Refusal_AdviceNamesAServerSetting_KeepsIt()
    {
        const string Advice = "To allow it, add 127.0.0.1:80 to CAVRA_CONNECTORS__ALLOW_PRIVATE";

        var error = await RefuseAsync("run start rb-a -p dev-flex -t T-1", $$"""{"code":"validation_failed","detail":"It is blocked. {{Advice}}"}""");

        error.ShouldContain(Advice);
    }

    [Fact]
    public async Task RunbookApply_IdTaken_OffersReplaceOnce()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(
            "PUT /api/v1/runbooks/rb-a", """{"code":"runbook_id_taken","detail":"Taken. If it is the same runbook, apply it with replace=true."}""", 409);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("runbook", "apply", cli.WriteFile("a.yaml", "steps: [{command: uptime}]\n"))).ShouldBe(1);

        cli.Error.ShouldContain("a.yaml --replace\n");
        cli.Error.ShouldNotContain("replace=true");
    }

    private static async Task<string> RefuseAsync(string line, string problem)
    {
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("POST /api/v1/executions", problem, 422).AddResponse("POST /api/v1/executions/7/commands", problem, 422);
        using var cli = new CliTestHarness(api);
        (await cli.RunAsync([.. line.Split(' ').Select(word => word.Replace('+', ' '))])).ShouldNotBe(0);
        return cli.Error;
    }
}
