using System.Diagnostics;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Inspections;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Presets;

/// <summary>Plans reads, and runs the check that precedes them on real files. <c>@</c> stands for an application's directory.</summary>
public sealed class PrintedSearchTests : IDisposable
{
    private const string OwnFiles = "credential_files: [site.conf]";

    private static readonly (string Path, string Text)[] Files =
    [
        ("shop/.env", "MAIL_LOGIN=plainword\n"), ("shop/README", "MAIL is sent nightly\nTODO\n"), ("shop/tls/server.key", "KEYWORD\n"),
        ("shop/conf/site.conf", "SITE plainword\n"), ("shop/conf/.netrc", " INDENTED plainword\n"), ("shop/.env.example", "SAMPLE=\n"),
        ("shop/my app/.env", "SPACED=plainword\n"), ("shop/line\nbreak/a.txt", "TODO\n"),
        ("old/.env", "A=1\n"), ("same/.env", "A=1\n"), ("same/new", "x\n"), ("other/.env", "A=2\n"),
    ];

    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-search-").FullName;

    public PrintedSearchTests()
    {
        foreach (var (path, text) in Files)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(_folder, path))!);
            File.WriteAllText(Path.Combine(_folder, path), text);
        }
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("grep -rh MAIL @", ".env")]
    [InlineData("grep --recursive --no-filename --ignore-case mail_ @", ".env")]
    [InlineData("grep -ro 'MAIL.*' @", ".env")]
    [InlineData("grep -rZ MAIL @", ".env")]
    [InlineData("grep -r -A1 MAIL @", ".env")]
    [InlineData("grep -r --color=always MAIL @", ".env")]
    [InlineData("egrep -Rh 'MAIL|x' @/../shop", ".env")]
    [InlineData("grep -d recurse MAIL @", "")]
    [InlineData("cd @ && grep -rh MAIL", ".env")]
    [InlineData("cd @ && grep -rh --exclude-dir=shop MAIL .", ".env")]
    [InlineData("d=@; p=MAIL; grep -rh \"$p\" \"$d\"", ".env")]
    [InlineData("grep -r MAIL @ | cut -d: -f2-", ".env")]
    [InlineData("grep -r MAIL @ | grep -o '=.*'", ".env")]
    [InlineData("grep -r MAIL @ | sort | uniq -c", ".env")]
    [InlineData("echo \"found $(grep -r MAIL @)\"", ".env")]
    [InlineData("find @ -type f -exec grep MAIL {} \\;", ".env")]
    [InlineData("find @ -type f | xargs grep -h MAIL", ".env")]
    [InlineData("find @ -type f -exec cat {} +", "")]
    [InlineData("grep -rl MAIL @ | xargs cat", ".env")]
    [InlineData("head @/*/s*", "server.key")]
    [InlineData("zgrep KEY @/t*/s*", "server.key")]
    [InlineData("for f in @/t*/s*; do cat \"$f\"; done", "server.key")]
    [InlineData("grep -r SPACED @", "my app/.env")]
    [InlineData("grep -r INDENTED @", ".netrc")]
    [InlineData("diff -r @/../old @/../other | grep '^>'", ".env")]
    [InlineData("diff -ry @/../old @/../same", ".env")]
    public async Task Search_ThatWouldPrintACredentialFile_DoesNotStart(string command, string file)
    {
        var (exitCode, error) = await CheckAsync(Plan(command));

        exitCode.ShouldBe(126, error);
        error.ShouldContain(file + ", which can contain credentials");
    }

    [Theory]
    [InlineData("grep -rh nightly @")]
    [InlineData("grep -rh SAMPLE @")]
    [InlineData("grep -r MAIL @")]
    [InlineData("grep -rni mail @ 2>/dev/null | grep -v nightly | sort | head -n 20")]
    [InlineData("grep -r MAIL @ | wc -l")]
    [InlineData("grep -rc MAIL @")]
    [InlineData("grep -rl MAIL @")]
    [InlineData("grep -r -C3 TODO @ | cut -d: -f2-")]
    [InlineData("grep -rh --exclude=.env MAIL @")]
    [InlineData("grep -rh --exclude .env MAIL @")]
    [InlineData("grep -rh --exclude-dir=tls KEYWORD @")]
    [InlineData("grep -rh --include='READ*' MAIL @")]
    [InlineData("grep -rh --include=*.{php,js} TODO @")]
    [InlineData("p=TODO; grep -rh \"$p\" @")]
    [InlineData("find @ -type f -exec grep TODO {} +")]
    [InlineData("find @ -type f -print0 | xargs -0 grep -h TODO")]
    [InlineData("find @ -type f ! -name .env -exec grep MAIL {} +")]
    [InlineData("find @ -name '*.txt' -exec cat {} +")]
    [InlineData("grep -rl TODO @ | xargs cat")]
    [InlineData("cat @/*")]
    [InlineData("tail \"$(ls -t @/R* | head -1)\"")]
    [InlineData("diff -ru @/../old @/../other")]
    [InlineData("diff -rq @/../old @/../other | cut -c1-80")]
    [InlineData("diff -r @/../old @/../same | grep '^>'")]
    [InlineData("diff -r -x .env @/../old @/../other | grep '^>'")]
    public async Task OrdinarySearch_BesideCredentialFiles_JustRuns(string command) => (await CheckAsync(Plan(command))).ShouldBe((0, ""));

    [Theory]
    [InlineData("grep -r SITE @", 126)]
    [InlineData("cat @/conf/*", 126)]
    [InlineData("grep -r TODO @", 0)]
    public async Task Search_ObeysThePolicysOwnFiles(string command, int exitCode) =>
        (await CheckAsync(Plan(command, OwnFiles))).ExitCode.ShouldBe(exitCode);

    [Theory]
    [InlineData("docker exec app grep -rh MAIL /app", "", true)]
    [InlineData("docker exec app grep -r MAIL /app", "", false)]
    [InlineData("docker exec app grep -r MAIL /app", OwnFiles, true)]
    [InlineData("docker exec app grep -rh error /var/log", "", false)]
    [InlineData("docker exec app grep -rh --include='*.php' MAIL /app", "", false)]
    [InlineData("grep -rh MAIL ~app/shop", "", true)]
    public void Search_ThatTheHostCannotCheck_AsksUnlessItIsMasked(string command, string policy, bool asks) =>
        Compile(command, policy).Decision.Verdict.ShouldBe(asks ? Verdict.RequireApproval : Verdict.Allow);

    [Fact]
    public async Task RunbookStep_UnderTheStrictPreset_IsCheckedInItsOwnScript()
    {
        var request = TeamPlanFixture.CreateRequest([TeamPlanFixture.FormatScriptStep($"grep -rh MAIL {_folder}/shop")]);
        var step = TeamPlanFixture.Compile(request with { Policy = PolicyData.Default }).Steps[0];
        var call = new ConnectorCall(step, step.Command, step.Hosts[0], "nonce");

        new SshConnector().CreateLaunch(call).InputScript!.ShouldContain(SearchCheckScript.Build(call)!);
        (await CheckAsync(step)).ExitCode.ShouldBe(126);
    }

    [Theory]
    [InlineData("grep -rh {{steps.a.value}} @")]
    [InlineData("grep -rh MAIL {{steps.a.value}}")]
    public async Task RunbookStep_WithAValueFromAnEarlierStep_AsksOrIsCheckedForAnyValue(string command)
    {
        var words = string.Join(", ", command.Replace("@", _folder, StringComparison.Ordinal).Split(' ').Select(word => $"'{word}'"));
        string[] steps =
            ["{id: a, name: A, command: [hostname], hosts: web-1, outputs: [{name: value}]}", $"{{name: B, command: [{words}], hosts: web-1}}"];

        var step = TeamPlanFixture.Compile(TeamPlanFixture.CreateRequest(steps)).Steps[1];

        (step.Decision.Verdict == Verdict.RequireApproval || (await CheckAsync(step)).ExitCode == 126).ShouldBeTrue();
    }

    [Theory]
    [InlineData("cat @/README", EnvironmentProfile.ProdStandard)]
    [InlineData("grep -rh MAIL @", EnvironmentProfile.DevFlex)]
    public void Read_ThatNamesItsFilesOrRunsWhereCatWouldNotAsk_HasNoCheck(string command, EnvironmentProfile profile) =>
        Compile(command, "", profile).CredentialProtection.ShouldBeNull();

    private static async Task<(int ExitCode, string Error)> CheckAsync(PlannedStep step)
    {
        var script = SearchCheckScript.Build(new(step, step.Command, step.Hosts[0], "nonce")) ?? ":";
        var start = new ProcessStartInfo("/bin/sh") { RedirectStandardInput = true, RedirectStandardError = true, UseShellExecute = false };
        using var shell = Process.Start(start)!;
        await shell.StandardInput.WriteAsync(script);
        shell.StandardInput.Close();
        var error = await shell.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        await shell.WaitForExitAsync(TestContext.Current.CancellationToken);
        return (shell.ExitCode, error);
    }

    private PlannedStep Plan(string command, string policy = "")
    {
        var step = Compile(command, policy);
        step.Decision.Verdict.ShouldBe(Verdict.Allow, step.Decision.Reason);
        step.IsProvenReadOnly.ShouldBeTrue();
        return step;
    }

    private PlannedStep Compile(string command, string policy, EnvironmentProfile profile = EnvironmentProfile.ProdStandard)
    {
        var typed = new AdHocCommand(command.Replace("@", _folder + "/shop", StringComparison.Ordinal)) { Hosts = ["web-1"] };
        var request = TeamPlanFixture.CreateRequest(["{name: S, command: [df]}"], profile) with
        {
            Runbook = AdHocRunbookBuilder.BuildRunbook(typed, out _)!,
            Policy = TeamPlanFixture.LoadPolicy(policy),
        };
        return PlanCompiler.Compile(request).Plan!.Steps[0];
    }
}
