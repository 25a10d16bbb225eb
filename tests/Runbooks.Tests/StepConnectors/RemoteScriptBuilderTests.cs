using System.Diagnostics;
using System.Security.Cryptography;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Scripts.Ssh;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Properties;
using FsCheck;
using FsCheck.Fluent;

namespace Cavra.Actors.Runbooks.Tests.StepConnectors;

/// <summary>Runs the script that is sent to hosts in a real shell.</summary>
public sealed class RemoteScriptBuilderTests
{
    private static readonly CommandOutputMarkers Markers = new("begin-1\n", "end-1 ");
    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Each argument must arrive unchanged, including quotes, spaces, newlines, backslashes and substitutions.</summary>
    [Fact]
    public void BuildScript_ArbitraryArguments_ArriveUnchanged()
    {
        var pieces = Gen.Elements(
            "'",
            "\"",
            "\\",
            "\n",
            " ",
            "$(id)",
            "`id`",
            "$HOME",
            ";",
            "&",
            "|",
            "*",
            "~",
            "-n",
            "a",
            "é",
            "!",
            "#",
            "\t",
            "%s",
            "{}",
            "<",
            ">"
        );
        var argument = pieces.ListOf().Select(list => string.Concat(list));
        Prop.ForAll(Arb.From(argument.NonEmptyListOf()), arguments =>
            {
                var (output, _, code) = RunInShell(new StepCommand { Argv = ["printf", "%s\\037", .. arguments] });
                code.ShouldBe(0);
                return output.SequenceEqual([.. arguments.Select(a => a + "\u001f")])
                    || output.Single() == string.Concat(arguments.Select(a => a + "\u001f"));
            })
            .Check(Reproducible.Cases(60));
    }

    [Fact]
    public void BuildScript_ScriptCallsExit_ReturnsItsExitCode()
    {
        var (output, error, code) = RunInShell(new StepCommand { Argv = ["echo \"it's $((1 + 1))\"; echo bad >&2; exit 7"], Shell = true });

        output.ShouldBe(["it's 2\n"]);
        error.ShouldBe("bad\n");
        code.ShouldBe(7);
    }

    [Fact]
    public void BuildScript_MissingProgram_ExitsWith127() => RunInShell(new StepCommand { Argv = ["no-such-program"] }).Code.ShouldBe(127);

    [Fact]
    public void BuildScript_SecretsMarker_PrecedesBeginMarker()
    {
        var script = RemoteScriptBuilder.BuildScript(new StepCommand { Argv = ["env"] }, "/work", Markers);

        script.IndexOf(ConnectorLaunch.SecretsMarker, StringComparison.Ordinal).ShouldBeInRange(0, script.IndexOf("begin-1", StringComparison.Ordinal));
    }

    /// <summary>
    /// The file is created in a temporary folder that the host chooses. The command must find it with any interpreter, and the file must be
    /// deleted afterward.
    /// </summary>
    [Theory]
    [InlineData("cat '/run/cavra/files/conf/a.conf'; echo; echo /run/cavra/files/conf/a.conf")]
    [InlineData("#!/bin/bash\ncat /run/cavra/files/conf/a.conf; echo; echo /run/cavra/files/conf/a.conf")]
    public void BuildScript_InputFile_ExistsOnlyWhileCommandRuns(string script)
    {
        using var shell = StartShell();
        var receive = FileReceiveScript.Build([new("conf", "a.conf", 5, "")], Markers, checksHashes: false);
        shell.StandardInput.Write(RemoteScriptBuilder.BuildScript(new StepCommand { Argv = [script], Shell = true }, "/work", Markers, receive));
        shell.StandardInput.Flush();
        shell.StandardOutput.ReadLine().ShouldBe(Markers.FileRequest);
        shell.StandardInput.Write("hello");
        shell.StandardInput.Flush();

        var lines = shell.StandardOutput.ReadToEnd().Split('\n');

        shell.WaitForExit(ExitTimeout).ShouldBeTrue();
        lines[1].ShouldBe("hello");
        lines[2].ShouldStartWith("/tmp/cavra.");
        File.Exists(lines[2]).ShouldBeFalse();
    }

    [Theory]
    [InlineData("hell", false)]
    [InlineData("other", true)]
    public void BuildScript_FileEndsEarlyOrHasAnotherHash_RunsNothing(string sent, bool checksHashes)
    {
        using var shell = StartShell();
        var file = new InputFile("conf", "a.conf", 5, Convert.ToHexStringLower(SHA256.HashData("hello"u8)));
        var receive = FileReceiveScript.Build([file], Markers, checksHashes);
        shell.StandardInput.Write(RemoteScriptBuilder.BuildScript(new StepCommand { Argv = ["true"] }, "/work", Markers, receive));
        shell.StandardInput.Flush();
        shell.StandardOutput.ReadLine().ShouldBe(Markers.FileRequest);

        shell.StandardInput.Write(sent);
        shell.StandardInput.Close();

        shell.StandardOutput.ReadToEnd().ShouldBeEmpty();
        shell.StandardError.ReadToEnd().ShouldContain("input files");
    }

    [Theory]
    [InlineData(2, "sha256sum")]
    [InlineData(PipedInput.MaxMemoryBytes / 4, "sha256sum")]
    [InlineData(PipedInput.MaxMemoryBytes / 4, "true")]
    public void BuildScript_PipedInput_ReachesTheCommandButNotTheDisk(int lines, string reader)
    {
        var content = string.Concat(Enumerable.Repeat("planted\n", lines));
        var search = $"find {InputFile.Folder} -type f -exec grep -l planted {{}} +";
        var command = $"echo {InputFile.Folder}; readlink -f {PipedInput.Path}; {search}; {reader} <{PipedInput.Path}";
        using var shell = StartPipedScript(content, command);

        shell.StandardInput.Write(content);
        shell.StandardInput.Flush();

        var output = shell.StandardOutput.ReadToEnd().Split('\n');
        shell.WaitForExit(ExitTimeout).ShouldBeTrue();
        output[3..^1].ShouldBe(reader == "true" ? [] : [$"{ComputeHash(content)}  -"]);
        output[1..3].ShouldAllBe(path => path.StartsWith('/') && !Path.Exists(path));
    }

    [Theory]
    [InlineData(2, "")]
    [InlineData(2, "x")]
    [InlineData(PipedInput.MaxMemoryBytes / 4, "")]
    [InlineData(PipedInput.MaxMemoryBytes / 4, "x")]
    public void BuildScript_PipedInputEndsEarlyOrDiffers_RunsNothing(int lines, string lastCharacter)
    {
        var content = string.Concat(Enumerable.Repeat("planted\n", lines));
        using var shell = StartPipedScript(content, "true", checksHashes: lastCharacter.Length > 0);

        shell.StandardInput.Write(content[..^1] + lastCharacter);
        shell.StandardInput.Close();

        shell.StandardOutput.ReadToEnd().ShouldBeEmpty();
        shell.StandardError.ReadToEnd().ShouldContain("input files");
    }

    /// <summary>When the connection drops or the step is stopped, the processes on the host must be terminated too.</summary>
    [Fact]
    public void BuildScript_StandardInputClosed_TerminatesCommandAndChildren()
    {
        using var shell = StartShell();
        shell.StandardInput.Write(RemoteScriptBuilder.BuildScript(new StepCommand { Argv = ["sleep 300 & echo $!; wait"], Shell = true }, "/work", Markers));
        shell.StandardInput.Flush();
        shell.StandardOutput.ReadLine().ShouldBe("begin-1");
        var child = int.Parse(shell.StandardOutput.ReadLine()!, System.Globalization.CultureInfo.InvariantCulture);

        shell.StandardInput.Close();

        shell.WaitForExit(ExitTimeout).ShouldBeTrue();
        SpinWait.SpinUntil(() => !IsAlive(child), ExitTimeout).ShouldBeTrue();
    }

    private static string ComputeHash(string content) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(content)));

    private static Process StartPipedScript(string content, string command, bool checksHashes = true)
    {
        var shell = StartShell();
        var file = new PipedInput(new('c', 32), content.Length, ComputeHash(content)).ToFile();
        var receive = FileReceiveScript.Build([file], Markers, checksHashes);
        var script = RemoteScriptBuilder.BuildScript(new() { Argv = [command], Shell = true }, "/work", Markers, receive, hasPipedInput: true);
        shell.StandardInput.Write(script);
        shell.StandardInput.Flush();
        shell.StandardOutput.ReadLine().ShouldBe(Markers.FileRequest);
        return shell;
    }

    // An orphaned child can remain a zombie if no process reaps it.
    private static bool IsAlive(int pid) =>
        File.Exists($"/proc/{pid}/stat") && !File.ReadAllText($"/proc/{pid}/stat").Contains(") Z ", StringComparison.Ordinal);

    private static (ImmutableArray<string> Output, string Error, int Code) RunInShell(StepCommand command)
    {
        using var shell = StartShell();
        shell.StandardInput.Write(RemoteScriptBuilder.BuildScript(command, "/work", Markers));
        shell.StandardInput.Flush();
        var lines = new StringBuilder();
        shell.ErrorDataReceived += (_, line) => lines.Append(line.Data is { } text ? text + "\n" : "");
        shell.BeginErrorReadLine();
        var output = shell.StandardOutput.ReadToEnd();
        shell.WaitForExit(ExitTimeout).ShouldBeTrue();
        shell.WaitForExit();
        var errorOutput = lines.ToString();
        errorOutput.ShouldEndWith($"end-1 {shell.ExitCode}\n");
        return (
            [output["begin-1\n".Length..^Markers.End.Length]],
            errorOutput["begin-1\n".Length..errorOutput.LastIndexOf(Markers.End, StringComparison.Ordinal)],
            shell.ExitCode
        );
    }

    // Start the shell in a new process group, as sshd does for every command, because the script kills its whole group.
    private static Process StartShell() => Process.Start(new ProcessStartInfo("setsid", ["--wait", "/bin/sh"])
    {
        UseShellExecute = false,
        RedirectStandardInput = true,
        RedirectStandardOutput = true,
        RedirectStandardError = true,
    })!;
}
