using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.StepConnectors.Ssh;

/// <summary>
/// What the remote <c>/bin/sh</c> reads. It is one compound command, so that the shell has read all of it before anything runs. Standard input stays
/// open behind it: when it ends, because the step was stopped or the connection is gone, a watcher on the host ends the command and all that it
/// started.
/// </summary>
internal static class RemoteScript
{
    /// <summary>Seconds between the polite signal and the one that nothing survives.</summary>
    private const int KillAfterSeconds = 5;

    /// <summary>The default working folder of a step is the worker's; on a host that stands for the account's home.</summary>
    private const string WorkerFolder = "/work";

    /// <summary>
    /// Where the input files of a step are made on a host: a folder of its own, which goes with the step. Its name is only known there, so that it
    /// takes the place of <see cref="InputFile.Folder"/> in the command.
    /// </summary>
    private const string MakeFolder = """
        cavra_lack() { rm -rf "$cavra_files"; echo 'its input files cannot be written there' >&2; exit 1; }
        cavra_files=$(mktemp -d /tmp/cavra.XXXXXXXXXX) || cavra_lack

        """;

    /// <summary>
    /// The same with a name that a sudoers line can contain. A folder that a killed step left behind is replaced. If the name is in use, or belongs
    /// to another account, the folder gets a random one.
    /// </summary>
    private const string MakeNamedFolder = """
        cavra_lack() { rm -rf "$cavra_files"; echo 'its input files cannot be written there' >&2; exit 1; }
        { [ -O "$cavra_files" ] && [ ! -L "$cavra_files" ] && read -r cavra_line <"$cavra_files/.pid" && ! kill -0 "$cavra_line" &&
        rm -rf "$cavra_files"; } 2>/dev/null
        mkdir -m 700 "$cavra_files" 2>/dev/null || cavra_files=$(mktemp -d /tmp/cavra.XXXXXXXXXX) || cavra_lack
        echo $$ >"$cavra_files/.pid" || cavra_lack

        """;

    /// <summary>Another account than root must be able to read what the command names.</summary>
    private const string OpenFolder = "chmod -R go+rX \"$cavra_files\"\n";

    private const string RemoveFolder = "rm -rf \"$cavra_files\"\n";

    /// <param name="become">How its words get another account; null when this very shell has it already, or no other is asked for.</param>
    public static string Of(StepCommand command, string folder, OutputMarks marks, bool hasFiles = false, Become? become = null)
    {
        var begin = Quoted(marks.Begin.TrimEnd('\n'));
        var script = new StringBuilder("{\n");
        // A background command of a shell without job control reads /dev/null unless it is given another descriptor.
        script.Append("exec 3<&0\n");
        if (hasFiles)
            script.Append(become?.InputFolder is { } named ? $"cavra_files={named}\n{MakeNamedFolder}" : MakeFolder)
                .Append(ConnectorLaunch.FilesMark);
        if (become is null)
            AppendWatcher(script, hasFiles);
        else
            script.Append(hasFiles && become.Account != "root" ? OpenFolder : "").Append(BecomeScript.Look(become, Quoted(command.Argv[0])));
        script.Append(ConnectorLaunch.SecretsMark);
        script.Append("printf '%s\\n' ").Append(begin).Append("; printf '%s\\n' ").Append(begin).Append(" >&2\n");
        if (become is null)
            script.Append("( ").Append(Change(folder)).Append(Run(command, marks, hasFiles))
                .Append("\n) </dev/null 3<&-\ncavra_status=$?\nkill $cavra_watcher 2>/dev/null\n");
        else
            script.Append(BecomeScript.Run(become, Change(folder), Words(command, hasFiles)));
        script.Append(hasFiles ? RemoveFolder : "");
        script
            .Append("printf '%s' ")
            .Append(Quoted(marks.End))
            .Append("; printf '%s%d\\n' ")
            .Append(Quoted(marks.End))
            .Append(" $cavra_status >&2\n")
            .Append(become is { UsesSudoScript: true } ? SudoScript.PrintReport : "");
        return script.Append("exit $cavra_status\n}\n").ToString();
    }

    private static void AppendWatcher(StringBuilder script, bool hasFiles)
    {
        // Told to go, it goes: it would end what the command leaves running on purpose.
        script.Append("( trap 'exit 0' TERM; while read -r cavra_line; do :; done; trap '' TERM; kill -TERM 0; sleep ").Append(KillAfterSeconds);
        script.Append("; ").Append(hasFiles ? RemoveFolder : "").Append("kill -KILL 0 ) <&3 >/dev/null 2>&1 &\ncavra_watcher=$!\n");
    }

    /// <summary>One word for a POSIX shell, whatever it holds.</summary>
    public static string Quoted(string text) => ShellQuoting.QuoteAlways(text);

    private static string WithFolder(string text) => string.Join("\"$cavra_files\"", text.Split(InputFile.Folder).Select(Quoted));

    private static string Change(string folder) => folder == WorkerFolder ? "" : $"cd {Quoted(folder)} || exit\n";

    private static string Words(StepCommand command, bool hasFiles) =>
        string.Join(' ', command.Argv.Select(word => hasFiles ? WithFolder(word) : Quoted(word)));

    /// <summary>
    /// An argument list is executed as it is, past the shell's own commands. A script is read by this very shell, or by the interpreter that its
    /// first line names, from a descriptor: it stands in no process list and, without input files, in no file.
    /// </summary>
    private static string Run(StepCommand command, OutputMarks marks, bool hasFiles)
    {
        Func<string, string> word = hasFiles ? WithFolder : Quoted;
        if (!command.Shell)
            return "exec " + Words(command, hasFiles);
        var script = command.Argv[0];
        if (ScriptInterpreter.Of(script) is not { } interpreter)
            return "eval " + word(script);
        if (hasFiles)
            return $"printf '%s' {word(script)} >\"$cavra_files/.script\"\nexec {string.Join(' ', interpreter.Argv.Select(Quoted))} \"$cavra_files/.script\"";
        var end = marks.Begin.TrimEnd('\n');
        return $"exec {string.Join(' ', interpreter.Argv.Select(Quoted))} /dev/fd/4 4<<{Quoted(end)}\n{script.TrimEnd('\n')}\n{end}\n";
    }
}
