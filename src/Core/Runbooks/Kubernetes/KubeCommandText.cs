using System.Text.RegularExpressions;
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

    /// <summary>Returns whether the command is a script that can take another path than its dry run, or has its own answer to an error.</summary>
    public static bool MayBranch(StepCommand command) => command.Shell && BranchRegex.IsMatch(command.Argv[0]);

    /// <summary>Returns the command without its waits, because a dry run makes nothing happen that they could wait for.</summary>
    internal static StepCommand RemoveWaits(StepCommand command) => Rewrite(command, RemoveWaits) ?? command;

    /// <summary>Returns the edited command, or null if no edit has changed it.</summary>
    internal static StepCommand? Rewrite(StepCommand command, Action<TypedLine, TextEdits> edit)
    {
        var text = Format(command);
        var edits = new TextEdits(text);
        edit(new(text), edits);
        var edited = edits.Apply();
        if (edited == text)
            return null;
        return command with { Argv = command.Shell ? command.Argv.SetItem(0, edited) : [.. PlainCommandParser.Parse(edited) ?? ["true"]] };
    }

    public static string Format(StepCommand command) => command.Shell ? command.Argv[0] : string.Join(' ', command.Argv.Select(ShellQuoting.Quote));

    private static BoundedRegex BranchRegex => field ??= new(
        @"\|\||(^|[\s;&(])(if|case|while|until)\s", RegexOptions.ExplicitCapture, limitMs: 2000);

    private static void RemoveWaits(TypedLine line, TextEdits edits)
    {
        var calls = KubeCall.FindAll(line);
        foreach (var call in calls.Where(IsWait).Select(call => call.Call).Concat(line.Calls.Where(call => call.Program == "sleep")))
            edits.Replace(call.Words[0].Start, call.Words[^1].End, "true");
        foreach (var option in calls.SelectMany(call => call.Options.Where(option => MakesCallWait(call, option.Name))))
            edits.Remove(option.Start, option.Last.End);
    }

    private static bool MakesCallWait(KubeCall call, string option) => call.IsHelm
        ? option is "--wait" or "--wait-for-jobs" or "--atomic" or "--rollback-on-failure"
        : call.Verb is "run" or "debug" && option is "-i" or "-t" or "-it" or "-ti" or "--stdin" or "--tty" or "--attach" or "--rm";

    private static bool IsWait(KubeCall call) =>
        !call.IsHelm && (call.Texts is ["wait" or "logs", ..] or ["rollout", "status", ..] || call.Has("-w", "--watch", "--watch-only"));
}
