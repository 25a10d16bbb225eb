using Cavra.Actors.CommandAnalysis.Kubernetes;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>Analyzes the commands that kubectl and oc run in a pod.</summary>
internal sealed partial class CommandAnalyzer
{
    private bool _isInPod;

    /// <summary>Whether no sandbox limits the connections of the command that is being added.</summary>
    private bool IsRemote => isOnHosts || _isInPod;

    /// <summary>Adds what the client added last runs in a pod, and marks the client and the pod's shells if all of that only reads.</summary>
    private void AddPodCommand(string program, IReadOnlyList<ShellWord> arguments)
    {
        var commands = _isInVariant ? _variants : _commands;
        var index = commands.Count - 1;
        var known = PodCommandParser.ParseCommand(program, arguments);
        var wasInPod = _isInPod;
        _isInPod |= known.Count > 0 || commands[index].Subcommand.Verb is { Dynamic: false, Text: "exec" };
        AddCommand(known.Count > 0 ? known : RemoteCommandParser.ParseContainerExecCommand(program, arguments), CommandOrigin.Script);
        _isInPod = wasInPod;
        if (known is not [{ Dynamic: false }, ..] || !commands.Skip(index + 1).All(IsHarmlessInPod))
            return;
        for (var i = index; i < commands.Count; i++)
        {
            if (i == index || IsShellWithScript(commands[i]))
                commands[i] = commands[i] with { StartsPodRead = true };
        }
    }

    private static bool IsHarmlessInPod(AnalyzedCommand command) => command.AppearsReadOnly || IsShellWithScript(command)
        || command is { Path: "cd" or "set" or "export" or "exit" or "read" or ":" }
            or { Program: "(write)", Arguments: [{ Dynamic: false, Text: "/dev/null" or "/dev/stdout" or "/dev/stderr" }] };

    /// <summary>Other options can make the shell run a profile or a script file, which the analysis does not see.</summary>
    private static bool IsShellWithScript(AnalyzedCommand command) => command is
    {
        Program: "sh" or "bash" or "dash" or "ash",
        Arguments: [{ Dynamic: false, Text: "-c" or "-ec" or "-euc" }, { Dynamic: false, Text: [not ('-' or '+'), ..] }, ..],
    };
}
