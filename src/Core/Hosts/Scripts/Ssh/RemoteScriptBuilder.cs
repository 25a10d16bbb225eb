using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Sudo;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.Scripts.Ssh;

/// <summary>
/// Builds the script for the remote <c>/bin/sh</c>. The script is one compound command, so the shell reads all of it before running
/// anything. Standard input stays open afterward. When it closes, because the step was stopped or the connection dropped, a watcher on the
/// host kills the command and its children.
/// </summary>
internal static class RemoteScriptBuilder
{
    /// <summary>The line that the worker replaces with the assignments of the secret variables.</summary>
    public const string SecretsMarker = "#cavra-secrets\n";

    /// <summary>The delay between SIGTERM and SIGKILL, in seconds.</summary>
    private const int KillAfterSeconds = 5;

    /// <summary>The default working directory of a step on the worker. On a remote host it maps to the user's home directory.</summary>
    private const string DefaultWorkingDirectory = "/work";

    /// <summary>
    /// Shell code that creates a temporary directory for the step's input files, which is removed when the step ends. Its name is known
    /// only on the host, where it replaces <see cref="InputFile.Folder"/> in the command.
    /// </summary>
    private const string CreateTempDirScript = """
        cavra_lack() { rm -rf "$cavra_files"; echo 'its input files cannot be written there' >&2; exit 1; }
        cavra_files=$(mktemp -d /tmp/cavra.XXXXXXXXXX) || cavra_lack

        """;

    /// <summary>
    /// Shell code that creates the input directory with a fixed name that a sudoers rule can contain. A directory left by a killed step is
    /// replaced. If the name is in use or belongs to another user, a random name is used.
    /// </summary>
    private const string CreateNamedDirScript = """
        cavra_lack() { rm -rf "$cavra_files"; echo 'its input files cannot be written there' >&2; exit 1; }
        { [ -O "$cavra_files" ] && [ ! -L "$cavra_files" ] && read -r cavra_line <"$cavra_files/.pid" && ! kill -0 "$cavra_line" &&
        rm -rf "$cavra_files"; } 2>/dev/null
        mkdir -m 700 "$cavra_files" 2>/dev/null || cavra_files=$(mktemp -d /tmp/cavra.XXXXXXXXXX) || cavra_lack
        echo $$ >"$cavra_files/.pid" || cavra_lack

        """;

    /// <summary>Shell code that makes the input files readable by a target user other than root.</summary>
    private const string GrantReadScript = "chmod -R go+rX \"$cavra_files\"\n";

    /// <summary>The copy of the step's folder on the host. No input can have this name.</summary>
    private const string FolderCopy = "\"$cavra_files\"/.folder";

    private const string RemoveDirScript = "rm -rf \"$cavra_files\"\n";

    /// <summary>Builds the script that runs a command on a host and delimits its output with markers.</summary>
    /// <param name="receiveFiles">The <see cref="FileReceiveScript"/>, or null if the step has no files.</param>
    /// <param name="become">How to run the command as another user. Null if no switch is needed or the shell already runs as that user.</param>
    /// <param name="folder">The archive of the step's folder, which is one of its files, or null.</param>
    public static string BuildScript(
        StepCommand command, string workingDirectory, CommandOutputMarkers marks, string? receiveFiles = null, PrivilegeEscalation? become = null,
        InputFile? folder = null, bool loadsProfile = false, bool readsInput = false, AdHocShellScript? adHoc = null, string? guardEntry = null,
        string? sudoStart = null, string? hooks = null, string? searchCheck = null, bool hasPipedInput = false)
    {
        var hasFiles = receiveFiles is not null;
        var removeFiles = hasPipedInput ? PipedInputScript.RemoveFiles : RemoveDirScript;
        var cleanUp = hasFiles ? removeFiles : "";
        var changeDirectory = BuildChangeDirectory(workingDirectory, hasFolder: folder is not null);
        var begin = QuoteForShell(marks.Begin.TrimEnd('\n'));
        var script = new StringBuilder("{\n").Append(guardEntry);
        // Duplicate standard input, because a shell without job control redirects a background command's input from `/dev/null`.
        script.Append("exec 3<&0\n");
        script.Append(sudoStart);
        if (hasFiles)
            script.Append(become?.InputFolder is { } named ? $"cavra_files={named}\n{CreateNamedDirScript}" : CreateTempDirScript)
                .Append(receiveFiles);
        if (folder is not null)
            script.Append(BuildUnpackFolder(folder));
        if (become is not null)
            script.Append(hasFiles && become.Account != "root" ? GrantReadScript : "")
                .Append(EscalationScriptBuilder.BuildProgramLookup(become, QuoteForShell(command.Argv[0])));
        else if (!readsInput)
            AppendWatcher(script, cleanUp);
        // Load the profile before the secrets, so that it can neither read nor override them.
        if (loadsProfile)
            script.Append(LoginProfileScript.Build(marks, cleanUp));
        if (sudoStart is not null)
            script.Append(TypedSudoScript.ExtendPath);
        script.Append(adHoc?.BuildCheck(cleanUp));
        script.Append(hooks).Append(SecretsMarker);
        script.Append("printf '%s\\n' ").Append(begin).Append("; printf '%s\\n' ").Append(begin).Append(" >&2\n");
        if (become is null)
            script.Append("( ").Append(changeDirectory).Append(searchCheck)
                .Append(BuildRunCommand(command, marks, hasFiles, selectsShell: adHoc is not null))
                .Append(readsInput ? "\n) 3<&-\ncavra_status=$?\n" : "\n) </dev/null 3<&-\ncavra_status=$?\nkill $cavra_watcher 2>/dev/null\n");
        else
            script.Append(EscalationScriptBuilder.BuildRunCommand(become, workingDirectory, changeDirectory, QuoteArguments(command, hasFiles)));
        script.Append(cleanUp);
        script.Append(guardEntry is null ? "" : GuardScript.ReportExit);
        script
            .Append("printf '%s' ")
            .Append(QuoteForShell(marks.End))
            .Append("; printf '%s%d\\n' ")
            .Append(QuoteForShell(marks.End))
            .Append(" $cavra_status >&2\n")
            .Append(become is { Method: BecomeMethod.Sudo } ? SudoScriptBuilder.PrintReportScript : "");
        return script.Append("exit $cavra_status\n}\n").ToString();
    }

    /// <summary>Builds a script that runs a command without files, secrets or a connection.</summary>
    public static string BuildUnattended(StepCommand command, string workingDirectory)
    {
        var run = BuildRunCommand(command, new("cavra-end-of-script\n", ""), hasFiles: false, selectsShell: true);
        return $"{{\n{BuildChangeDirectory(workingDirectory, hasFolder: false)}{run}\n}} </dev/null";
    }

    private static void AppendWatcher(StringBuilder script, string cleanUp)
    {
        // The watcher exits on SIGTERM without killing anything, so that processes that the command intentionally leaves running survive.
        script.Append("( trap 'exit 0' TERM; while read -r cavra_line; do :; done; trap '' TERM; kill -TERM 0; sleep ").Append(KillAfterSeconds);
        script.Append("; ").Append(cleanUp).Append("kill -KILL 0 ) <&3 >/dev/null 2>&1 &\ncavra_watcher=$!\n");
    }

    /// <summary>Quotes any text as a single POSIX shell word.</summary>
    public static string QuoteForShell(string text) => ShellQuoting.QuoteAlways(text);

    private static string QuoteWithInputDirectory(string text) => string.Join("\"$cavra_files\"", text.Split(InputFile.Folder).Select(QuoteForShell));

    private static string BuildUnpackFolder(InputFile folder) =>
        $"mkdir {FolderCopy} && tar -x -p -m -o -f {QuoteWithInputDirectory(folder.Path)} -C {FolderCopy} </dev/null || cavra_lack\n";

    // Artifacts are fetched after the copy of the folder has been removed. That call has no folder and uses the home directory.
    private static string BuildChangeDirectory(string directory, bool hasFolder)
    {
        if (InputFile.IsInStepFolder(directory))
            return hasFolder ? $"cd {FolderCopy}{QuoteForShell(directory[InputFile.StepFolderPath.Length..])} || exit\n" : "";
        return directory == DefaultWorkingDirectory ? "" : $"cd {QuoteForShell(directory)} || exit\n";
    }

    private static string QuoteArguments(StepCommand command, bool hasFiles) =>
        string.Join(' ', command.Argv.Select(word => hasFiles ? QuoteWithInputDirectory(word) : QuoteForShell(word)));

    /// <summary>
    /// Builds shell code that runs the command. An argument list is executed directly, bypassing shell builtins. A script is evaluated by
    /// this shell, or passed to its shebang interpreter through a file descriptor. The script never appears in the process list, and is
    /// written to disk only if the step has input files.
    /// </summary>
    private static string BuildRunCommand(StepCommand command, CommandOutputMarkers marks, bool hasFiles, bool selectsShell)
    {
        Func<string, string> quote = hasFiles ? QuoteWithInputDirectory : QuoteForShell;
        if (!command.Shell)
            return "exec " + QuoteArguments(command, hasFiles);
        var script = command.Argv[0];
        if (selectsShell && AdHocScript.HasHeader(script) && Encoding.UTF8.GetByteCount(script) <= AdHocShellScript.MaxScriptBytes)
            return AdHocShellScript.BuildRunCommand(quote(script[AdHocScript.Header.Length..]));
        if (ShebangInterpreter.FromScript(script) is not { } interpreter)
            return "eval " + quote(script);
        if (hasFiles)
            return $"printf '%s' {quote(script)} >\"$cavra_files/.script\"\nexec {string.Join(' ', interpreter.Argv.Select(QuoteForShell))} \"$cavra_files/.script\"";
        var delimiter = marks.Begin.TrimEnd('\n');
        return $"exec {string.Join(' ', interpreter.Argv.Select(QuoteForShell))} /dev/fd/4 4<<{QuoteForShell(delimiter)}\n{script.TrimEnd('\n')}\n{delimiter}\n";
    }
}
