using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Kubernetes;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>Reads the forms of a planned command that get special treatment in a cluster.</summary>
public static class KubeCommandText
{
    /// <summary>Returns the name and the written namespace of the one pod that the command deletes gracefully, or null.</summary>
    public static (string Name, string? Namespace)? FindDeletedPod(StepCommand command)
    {
        if (command is not { Shell: false, Argv: ["kubectl" or "oc", ..] } || KubeCall.ParsePlain(Format(command)) is not { Command: [] } call)
            return null;
        if (!call.Options.TrueForAll(option => option.Name is "-n" or "--namespace" or "--wait" or "--timeout" or "--ignore-not-found"))
            return null;
        var words = call.Texts is ["delete", var both] ? ["delete", .. both.Split('/')] : call.Texts;
        var isName = words[^1].Length > 0 && words[^1].All(character => char.IsAsciiLetterOrDigit(character) || character is '-' or '.');
        return isName && words is ["delete", "po" or "pod" or "pods", var name] ? (name, call.Namespace) : null;
    }

    /// <summary>Returns the namespace of the pod that the step's first call enters, or null if that call may do something else.</summary>
    internal static string? FindExecNamespace(PlannedStep step, PlannedKubeCluster cluster)
    {
        var text = Format(step.Command);
        if (!cluster.IsTyped || KubeCall.FindAll(new(text)) is not [{ IsHelm: false } call, ..])
            return null;

        // The line can have its own answer to a refusal.
        if (text.AsSpan(call.Call.Words[^1].End).Contains("||", StringComparison.Ordinal))
            return null;
        var isKnown = call.Verb == "exec" && call.Options.TrueForAll(option => option.Last.IsLiteral) && call.Operands.Count == 2;
        return isKnown ? call.Namespace ?? cluster.DefaultNamespace : null;
    }

    /// <summary>Returns the title of a patch that an editor wrote, whose diff is easier to read than its JSON. Otherwise, returns null.</summary>
    internal static string? FormatEditTitle(string text)
    {
        const string Type = " --type=json ";
        var end = text.IndexOf(Type + "-p '[{\"op\":\"test\"", StringComparison.Ordinal);
        if (end < 0 || KubeCall.ParsePlain(text) is not { Verb: "patch", Options: [.., { Name: "-p" } patch] })
            return null;
        return patch.Start == end + Type.Length && patch.Last.End == text.Length ? text[..end] + " ..." : null;
    }

    /// <summary>Returns the command without its waits, because a dry run makes nothing happen that they could wait for.</summary>
    internal static StepCommand RemoveWaits(StepCommand command)
    {
        var text = Format(command);
        var line = new TypedLine(text);
        var edits = new TextEdits(text);
        var calls = KubeCall.FindAll(line);
        foreach (var call in calls.Where(IsWait).Select(call => call.Call).Concat(line.Calls.Where(call => call.Program == "sleep")))
            edits.Replace(call.Words[0].Start, call.Words[^1].End, "true");
        foreach (var option in calls.Where(call => call.IsHelm).SelectMany(call => call.Options))
        {
            if (option.Name is "--wait" or "--wait-for-jobs" or "--atomic" or "--rollback-on-failure")
                edits.Remove(option.Start, option.Last.End);
        }

        var edited = edits.Apply();
        if (edited == text)
            return command;
        return command with { Argv = command.Shell ? command.Argv.SetItem(0, edited) : [.. PlainCommandParser.Parse(edited) ?? ["true"]] };
    }

    public static string Format(StepCommand command) => command.Shell ? command.Argv[0] : string.Join(' ', command.Argv.Select(ShellQuoting.Quote));

    private static bool IsWait(KubeCall call) =>
        !call.IsHelm && (call.Texts is ["wait" or "logs", ..] or ["rollout", "status", ..] || call.Has("-w", "--watch", "--watch-only"));
}
