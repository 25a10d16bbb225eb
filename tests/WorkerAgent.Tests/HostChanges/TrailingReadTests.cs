using System.Diagnostics;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Health;
using Cavra.Actors.Hosts.TrailingReads;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.Hosts;

namespace Cavra.Actors.WorkerAgent.Tests.HostChanges;

/// <summary>Runs scripts in real shells with and without their marks, which must change nothing but tell what failed.</summary>
public sealed class TrailingReadTests
{
    private const string Nonce = "0123456789abcdef";

    private static readonly PlannedStep Step = new()
    {
        Number = 1,
        Name = "change",
        Phase = StepPhase.Main,
        Command = new() { Argv = ["true"] },
        HostChange = new() { IsKeptAfterFailedRead = true },
        SandboxProfile = "dev-flex",
        Decision = new() { Verdict = Verdict.Allow, Reason = "", Revision = "" },
        Digest = "",
    };

    [Theory]
    [InlineData("sed -i /key/d a && grep -c key a", true)]
    [InlineData("sed -i.bak s/key/lock/ a; diff a.bak a; echo done", true)]
    [InlineData("rm a && ls a", true)]
    [InlineData("touch b && cat a | grep error", true)]
    [InlineData("touch b &&\n  # look\n  ! grep key a", true)]
    [InlineData("cat >b <<END && grep key b\nlock\nEND", true)]
    [InlineData("grep -q key a || echo key >>a; touch b; grep key b", true)]
    [InlineData("rm missing || true; touch b; grep key b", true)]
    [InlineData("touch b && grep key b && bash -n missing", true)]
    [InlineData("(touch b && grep key b)", true)]
    [InlineData("cd . && sh -c 'touch b && grep key b'", true)]
    [InlineData("cd . && sh -c \"sed -i '/key/d' a && grep key a\"", true)]
    [InlineData("cp a{,.bak} && grep lock a |& grep lock", true)]
    [InlineData("mkdir d && echo $_ && grep lock a", true)]
    [InlineData("touch b && rm missing && grep key b", false)]
    [InlineData("touch b && grep key b && rm a && ls a", false)]
    [InlineData("rm missing && touch c; touch b; grep key b", false)]
    [InlineData("test -e flag && rm a; touch b; grep key b", false)]
    [InlineData("touch b; cp missing c || ls c", false)]
    [InlineData("echo if >b && bash -n b && grep key b", false)]
    [InlineData("echo if >b; bash -n b || grep key b", false)]
    [InlineData("touch b; grep key b || exit 3", false)]
    [InlineData("touch b && grep key b >found", false)]
    [InlineData("touch b && timeout 9 curl -fs --noproxy '*' http://127.0.0.1:1/ | grep ok", false)]
    public async Task Script_ExitsNonzero_OnlyATrailingReadKeepsTheChange(string script, bool isKept) =>
        (await CompareAsync("bash", script)).ShouldBe(isKept);

    [Theory]
    [InlineData("bash")]
    [InlineData("sh")]
    public async Task GeneratedScripts_WithMarks_BehaveAsWithout(string shell)
    {
        string[] commands = ["touch b", "rm a", "echo $?", "grep -c key a", "! ls b", "false", "cat a | wc -l", "x=$(cat a)", "echo $? >>c", "printf c"];
        string[] wrappers = ["@", "@", "(@)", "{ @; }", "sh -c '@'", "{ @; } >>d", "(@) | cat", "if @; then ls; fi", "y=$(@)"];
        string[] joiners = [" && ", " || ", "; ", "\n"];
        var random = new Random(1);
        string Pick(string[] choices) => choices[random.Next(choices.Length)];
        string CreatePart() => Pick(wrappers).Replace("@", Pick(commands) + Pick(joiners) + Pick(commands));

        for (var i = 0; i < 60; i++)
            await CompareAsync(shell, CreatePart() + Pick(joiners) + CreatePart() + Pick(joiners) + Pick(commands));
    }

    [Theory]
    [InlineData("touch b && @", true, false)]
    [InlineData("touch b && @ >/dev/null && touch c", true, true)]
    [InlineData("touch b && sleep 0 && @ | grep ok # look", true, false)]
    [InlineData("cd . && sh -c 'touch b && @ -o /dev/null'", true, false)]
    [InlineData("page=up; touch b; @$page || exit 1", true, false)]
    [InlineData("echo if >b && bash -n b && @", false, false)]
    [InlineData("set +e; rm missing; @", false, false)]
    public async Task HealthRequest_Fails_IsToldFromOtherFailuresAndRepeatedWithoutTheChanges(string script, bool isOnlyRequest, bool hasSkipped)
    {
        const string Request = "curl -fs --noproxy 127.0.0.1 http://127.0.0.1:1/";
        var command = new StepCommand { Argv = [ScriptInputFormatter.AdHocHeader + script.Replace("@", Request)], Shell = true };
        var step = Step with { Command = command, OnUnhealthy = OnUnhealthy.Wait };
        var (_, marks) = await RunAsync("bash", ProgressMarkScript.AddMarks(new ConnectorCall(step, command, null, Nonce), command));

        var failure = CommandFailure.FromMarks(command, marks);
        var (repeated, _) = await RunAsync("bash", HealthScript.CreateCheckStep(step).ShouldNotBeNull().Command);

        (failure is { HasFailedRequest: true, HasOtherFailure: false }, failure.HasSkippedChanges).ShouldBe((isOnlyRequest, hasSkipped));
        repeated.ShouldBe($"exit {(script.Contains("grep") ? 1 : 7)}\na\n./a:key\n");
    }

    [Theory]
    [InlineData("cd app && docker compose up -d && docker compose logs -f", "cd app && docker compose up -d", "cd app && docker compose logs -f")]
    [InlineData("sudo systemctl restart a; sudo journalctl -fu a | grep x", "sudo systemctl restart a", "sudo journalctl -fu a | grep x")]
    [InlineData("log=/tmp/a\ntouch $log &&\n tail -f $log", "log=/tmp/a\ntouch $log", "log=/tmp/a && tail -f $log")]
    [InlineData("(cd app && touch a) && tail -f b", "(cd app && touch a)", "tail -f b")]
    [InlineData("(cd app && touch a && tail -f a)", "(cd app && touch a)", "(cd app && tail -f a)")]
    [InlineData("cat >a <<END\ntext\nEND\ntouch b && tail -f a", "cat >a <<END\ntext\nEND\ntouch b", "tail -f a")]
    [InlineData("cat >a <<END && tail -f a\ntext\nEND", null, null)]
    [InlineData("test -d app && cd app; touch a; tail -f a", null, null)]
    [InlineData("log=$(mktemp) && tail -f $log", null, null)]
    [InlineData("touch a || tail -f a", null, null)]
    [InlineData("touch a && tail -f a >b", null, null)]
    [InlineData("touch a && tail -f a | grep -m1 ready", null, null)]
    [InlineData("cd app && tail -f a", null, null)]
    public void ChangeAndFollow_IsSplitOnlyIfBothKeepTheirMeaning(string text, string? change, string? follow)
    {
        var split = FollowSplitter.Split(text, sharesState: false);

        (split?.Change, split?.Follow).ShouldBe((change, follow));
    }

    private static async Task<bool> CompareAsync(string shell, string script)
    {
        var command = new StepCommand { Argv = [ScriptInputFormatter.AdHocHeader + script], Shell = true };
        var marked = ProgressMarkScript.AddMarks(new ConnectorCall(Step, command, null, Nonce), command);

        var (expected, _) = await RunAsync(shell, command);
        var (actual, marks) = await RunAsync(shell, marked);

        actual.ShouldBe(expected, marked.Argv[0]);
        marks.ShouldNotBeEmpty(script);
        return TrailingReadAnalyzer.HasOnlyFailedRead(Step, command, marks);
    }

    /// <summary>Returns the output, the exit code and the resulting files as one text.</summary>
    private static async Task<(string Result, List<(int, int)> Marks)> RunAsync(string shell, StepCommand command)
    {
        const string Harness = """
            folder=$(mktemp -d) && cd "$folder" || exit
            echo key >a; "$0" -c "$1" 2>/dev/null </dev/null; echo "exit $?"; ls; grep -r . . | sed s/cavra/mark/g | sort; rm -r "$folder"
            """;
        using var process = Process.Start(
            new ProcessStartInfo("/bin/sh", ["-c", Harness, shell, command.Argv[0]]) { RedirectStandardOutput = true, UseShellExecute = false })!;
        await using var output = new ProgressMarkStream(process.StandardOutput.BaseStream, Nonce);
        using var reader = new StreamReader(output);
        return (await reader.ReadToEndAsync().WaitAsync(TimeSpan.FromMinutes(1)), output.Marks!);
    }
}
