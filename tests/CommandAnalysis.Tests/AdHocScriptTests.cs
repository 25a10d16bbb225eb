using System.Diagnostics;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.CommandAnalysis.Tests;

/// <summary>Tests that ad hoc commands on hosts are analyzed as bash runs them.</summary>
public sealed class AdHocScriptTests
{
    [Theory]
    [InlineData("probe a &>/dev/null -r b")]
    [InlineData("&>>/dev/null probe a")]
    [InlineData("{fd}>/dev/null probe a")]
    [InlineData("probe a >& /dev/null b")]
    [InlineData("true |& probe a")]
    [InlineData("time -p probe a")]
    [InlineData("probe /etc/f{,.bak} -{r,f} {08..10} {c..a} 'a b'{1,{2,3}} '{x,y}'")]
    [InlineData(@"probe $'\x2dr' $'\455f' <<< text")]
    [InlineData("[[ -e <(probe a) ]]>/dev/null")]
    [InlineData("cat ${unset:-<(probe a)}")]
    [InlineData("trap 'probe a &>/dev/null b' EXIT")]
    public async Task Analyze_BashSyntax_FindsTheArgumentsThatBashPasses(string text)
    {
        var facts = CommandAnalyzer.Analyze(BuildCommand(text), isOnHosts: true);

        var passed = await RunBashAsync("exec 9>&1; probe() { printf '[%s]' \"$@\" >&9; }\n" + text);
        string.Concat(facts.Commands.Single(c => c.Program == "probe").Arguments.Select(word => $"[{word.Text}]")).ShouldBe(passed);
    }

    [Fact]
    public async Task ExpandBashShorthands_GeneratedBraces_PrintsTheSameInBash()
    {
        string[] parts = ["{", "{", "}", "}", ",", ",", "{a,}", "{1..3}", "{02..0}", "a", "..", "/", "'{,'", "\"$v}\"", "$v", "${v}", "''", "~/", "=", "\\,"];
        var random = new Random(1);
        var lines = Enumerable.Range(0, 5000).Select(_ => $"printf '[%s]' {string.Concat(random.GetItems(parts, random.Next(1, 8)))}; echo\n");
        var changed = lines.Where(line => ShellScriptParser.ExpandBashShorthands(line) != line).ToList();

        changed.Count.ShouldBeGreaterThan(300);
        var expanded = await RunBashAsync("v='x y' va=z\n" + string.Concat(changed.Select(ShellScriptParser.ExpandBashShorthands)));
        expanded.ShouldBe(await RunBashAsync("v='x y' va=z\n" + string.Concat(changed)));
    }

    [Theory]
    [InlineData("x='a[$(id)]'; echo $((x))")]
    [InlineData("test -v 'a[$(id)]' || true")]
    [InlineData("x='$(id)'; echo ${x@P}")]
    [InlineData("echo ${ id; }")]
    [InlineData(@"$'\x{69}d'")]
    public void Analyze_TextThatBashRunsAsCode_IsOpaque(string text) =>
        CommandAnalyzer.Analyze(BuildCommand(text), isOnHosts: true).Opaque.ShouldNotBeEmpty();

    [Theory]
    [InlineData("ls /a &>/dev/null && df -h |& sort", true)]
    [InlineData("[[ -f /a ]] && diff <(sort /a) /b >& /dev/null", true)]
    [InlineData("systemctl status {nginx,cron}", true)]
    [InlineData("sort /a -{r,o} /b", false)]
    [InlineData("ls &> /a", false)]
    [InlineData("ls >&$HOME", false)]
    public void VerifyCommand_BashSyntax_ProvesOnlyReads(string text, bool isRead) =>
        (ReadOnlyCommandVerifier.VerifyCommand(BuildCommand(text), DeclaredCredentials.None).FailureReason is null).ShouldBe(isRead);

    [Theory]
    [InlineData("sudo cp /etc/app.conf{,.bak}", "/etc/app.conf.bak")]
    [InlineData("f=/etc/app.conf; cp \"$f\"{,.bak}", "/etc/app.conf.bak")]
    [InlineData("mkdir -p /srv/rel/{logs,tmp}", "/srv/rel/logs /srv/rel/tmp")]
    [InlineData("ls /srv/backup &>/dev/null && rm /srv/a", "/srv/a")]
    [InlineData("[[ -f /srv/a ]] || tee /srv/a <<< text", "/srv/a")]
    [InlineData("df |& tee /srv/a >& /srv/b", "/srv/b /srv/a")]
    [InlineData("touch /srv/{1..5000}", null)]
    [InlineData("touch /srv/{a,$(id -u)}", null)]
    public void InferRollback_BashSyntax_ListsEveryPathOrRefuses(string text, string? paths)
    {
        var effects = HostCommandAnalyzer.Analyze(BuildCommand(text), "/work", null, []);

        var targets = string.Join(' ', effects.Operations.Select(operation => operation.Target));
        (effects.Problem is null ? targets : null).ShouldBe(paths, effects.Problem);
    }

    [Theory]
    [InlineData("ls &>/dev/null", "&>")]
    [InlineData("echo \"$(ls |& cat)\"", "|&")]
    [InlineData("[[ a > b ]]", "[[ ... ]]")]
    [InlineData("((n > 1))", "((...))")]
    [InlineData("cp f{,.bak}", "{a,b}")]
    [InlineData("for i in {1..3}; do :; done", "{a,b}")]
    [InlineData("cat <<< a", "<<<")]
    [InlineData("cat < <(ls)", "<(...)")]
    [InlineData("echo $'a'", "$'...'")]
    [InlineData("a=(1)", "name=(...)")]
    [InlineData("echo ${a/b/c}", "${a...}")]
    [InlineData("kill $(</run/a.pid)", "$(<FILE)")]
    [InlineData("[ a == b ]", "[ a == b ]")]
    [InlineData("source /a", "source")]
    [InlineData("echo $RANDOM", "$RANDOM")]
    [InlineData("echo '&>' \"[[ {a,b} <<<\" # |&", null)]
    [InlineData("cat <<EOF\n[[ a ]] &> {a,b}\nEOF", null)]
    [InlineData("find . -exec grep -E 'a{1,2}$' {} + 2>&1 >&2 & wait", null)]
    [InlineData("echo ${a:-b} ${#a} ${a%/*} $((1 + 2)) {{.Name}},{{.Id}}", null)]
    [InlineData("bash -c 'ls &>/dev/null'", null)]
    public void FindBashFeature_Script_NamesOnlyWhatShMisreads(string script, string? feature) => BashFeatureFinder.Find(script).ShouldBe(feature);

    [Theory]
    [InlineData("grep '<port>' server.xml", null)]
    [InlineData("sed -i 's|<port>80</port>|<port>81</port>|' server.xml", null)]
    [InlineData("echo \"<h1>It's down</h1>\" >index.html", null)]
    [InlineData("echo \"$(grep \"<port>\" server.xml)\"", null)]
    [InlineData(@"grep $'it\'s <b>' a", null)]
    [InlineData(@"grep \<port\> a # <why>", null)]
    [InlineData("cat >a <<EOF\n<port>80</port>\nEOF", null)]
    [InlineData("#!/usr/bin/env node\nconsole.log(a <b> c)", null)]
    [InlineData("kubectl logs <pod>", "<pod>")]
    [InlineData("grep '<port>' <file> | wc -l", "<file>")]
    [InlineData("echo \"$(cat /srv/<name>/a)\"", "<name>")]
    [InlineData("cat >a <<EOF\n<b>\nEOF\nrm <old>", "<old>")]
    public void BuildRunbook_WordInAngleBrackets_IsAPlaceholderOnlyOutsideQuotes(string text, string? placeholder)
    {
        AdHocRunbookBuilder.BuildRunbook(new(text) { Hosts = ["web-1"] }, out var refusal);

        (refusal?.Errors["command"][0].Split(' ')[0]).ShouldBe(placeholder, refusal?.Detail);
    }

    [Fact]
    public void Tokenize_LongSqlWhilePlanning_IsReadOnce_AndStopsWhenTheCallerHasGone()
    {
        var sql = $"SELECT {string.Join(',', Enumerable.Range(0, 9000))}";
        using var caller = new CancellationTokenSource();
        using var scope = new Runbooks.PlanningScope(caller.Token);
        SqlTokenizeResult Tokenize() => SqlTokenizer.Tokenize(sql + " ", SqlDialect.Postgres);

        Tokenize().ShouldBeSameAs(Tokenize());
        caller.Cancel();
        Should.Throw<OperationCanceledException>(Tokenize);
    }

    [Fact]
    public void PlanningScope_RepeatedAnalysis_IsSharedOnlyForEqualArgumentsAndUntilItEnds()
    {
        static CommandAnalysisResult Analyze(string? account) =>
            CommandAnalyzer.Analyze(new() { Argv = ["uptime"] }, isOnHosts: true, account, ["sudo"]);
        CommandAnalysisResult first;

        using (Runbooks.PlanningScope.OpenIfMissing())
        {
            first = Analyze(null);
            Analyze(null).ShouldBeSameAs(first);
            Analyze("root").Commands.ShouldContain(command => command.Program == "sudo");
            SqlTokenizer.Tokenize("SELECT 1", SqlDialect.MySql).ShouldBeSameAs(SqlTokenizer.Tokenize("SELECT 1", SqlDialect.MySql));
        }

        Analyze(null).ShouldNotBeSameAs(first);
    }

    private static StepCommand BuildCommand(string text) =>
        AdHocRunbookBuilder.BuildRunbook(new(text) { Hosts = ["web-1"] }, out var refusal).ShouldNotBeNull(refusal?.Detail).Steps[0].Command;

    private static async Task<string> RunBashAsync(string script)
    {
        var start = new ProcessStartInfo("bash") { UseShellExecute = false, RedirectStandardInput = true, RedirectStandardOutput = true };
        using var bash = Process.Start(start)!;
        var output = bash.StandardOutput.ReadToEndAsync();
        await bash.StandardInput.WriteAsync(script);
        bash.StandardInput.Close();
        await bash.WaitForExitAsync();
        return await output;
    }
}
