using System.Collections.Frozen;
using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis.Spelling;
using Cavra.Actors.Hosts.Prompts;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Privacy;

/// <summary>Follows private values through shell variables. Unlike secrets, policy sees them, so they cost no extra approval.</summary>
public static partial class PrivateValues
{
    private const int MinPartLength = 4;
    private const int MinWordLength = 8;

    // Most settings files have some of these. Masking them would hide nothing, and damage ordinary output.
    private static readonly FrozenSet<string> CommonValues = WordSet.FromText("""
        true false True False null none local localhost 127.0.0.1 0.0.0.0 prod production staging development test debug info warn warning error
        default public root postgres postgresql pgsql mysql redis database file http https smtp utf8 UTF-8 latest 3306 5432 6379 8080
        """);

    /// <summary>Returns whether the variable says where and how commands run, which approvers must see.</summary>
    public static bool IsSetting(string name) => name is ['(', ..] or ['L', 'C', '_', ..] or "PWD" or "OLDPWD" or "PATH" or "PS1" or "LANG" or "TZ"
        or "VIRTUAL_ENV" or "VIRTUAL_ENV_PROMPT" or "_OLD_VIRTUAL_PATH";

    public static bool IsHidden(ShellVariable variable) => variable.IsPrivate || variable.SealedValue is not null;

    /// <summary>Marks the changed variables that the step may have computed from private data.</summary>
    public static IEnumerable<ShellVariable> MarkChanges(PlannedStep step, string machine, IEnumerable<ShellVariable> changes)
    {
        if (step.Privacy is not { } privacy)
            return changes;
        var received = StepShellState.GetVariables(step, machine, isRollback: false).Where(IsHidden);
        if (privacy.Sites.IsEmpty && !ReadsAny(step, received))
            return changes;
        var constants = AnalyzeTyped(step).Assigned;
        return changes.Select(variable => variable with { IsPrivate = !IsSetting(variable.Name) && IsComputed(variable) });

        bool IsComputed(ShellVariable variable) =>
            ShellStates.GetPlainValues(variable).Any(value => value != constants.GetValueOrDefault(variable.Name));
    }

    /// <summary>Lists a value and the parts that a program may print alone, such as the fields of a row or the password in a URL.</summary>
    public static IEnumerable<string> ListParts(string value)
    {
        var fields = FieldSeparatorRegex.Split(value).Prepend(value).Select(field => field.Trim()).ToList();
        var words = fields.Skip(1).SelectMany(field => WordSeparatorRegex().Split(field)).Where(word => word.Length >= MinWordLength);
        return fields.Concat(words).Where(part => part.Length >= MinPartLength && !CommonValues.Contains(part)).Distinct(StringComparer.Ordinal);
    }

    /// <summary>Lists what the step is known to receive, on any of its machines.</summary>
    internal static IEnumerable<ShellVariable> ListReceived(PlannedStep step) =>
        StepShellState.SplitByState(step).SelectMany(variant => StepShellState.GetVariables(variant, null, isRollback: false));

    internal static bool AreUsedBy(PlannedStep step) => ReadsAny(step, ListReceived(step).Where(variable => variable.IsPrivate));

    /// <summary>Replaces the values in a message with the names of their variables, also where the message has cut one short.</summary>
    internal static string Hide(PlannedTerminal? terminal, string message)
    {
        if (terminal is not { State.IsDefault: false })
            return message;
        var parts = terminal.State.SelectMany(state => state.Variables).Where(variable => variable.IsPrivate)
            .SelectMany(variable => ShellStates.GetPlainValues(variable).SelectMany(ListParts), (variable, part) => (variable.Name, Text: part));
        foreach (var (name, text) in parts.OrderByDescending(part => part.Text.Length))
        {
            message = message.Replace(text, "$" + name, StringComparison.Ordinal);
            var cut = message.LastIndexOf("...", StringComparison.Ordinal);
            for (var length = Math.Min(text.Length, cut); length >= MinPartLength; length--)
                message = message.Replace(text[..length] + "...", $"${name}...", StringComparison.Ordinal);
        }
        return message;
    }

    private static ShellBlock AnalyzeTyped(PlannedStep step) => ShellBlock.Analyze(PromptScript.ToScript(PromptScript.GetTypedText(step.Command)));

    private static bool ReadsAny(PlannedStep step, IEnumerable<ShellVariable> variables)
    {
        if (variables.ToList() is not [_, ..] candidates)
            return false;
        var block = AnalyzeTyped(step);
        var readsEverything = LineNeeds.ForStep(step).ReadsEverything;
        var listsVariables = block.Calls.Overlaps(["set", "declare"]);
        return candidates.Exists(variable => block.MayRead(variable.Name) || (readsEverything && (variable.Exported || listsVariables)));
    }

    private static BoundedRegex FieldSeparatorRegex => field ??= new(
        """(^|\s)(export )?\w+=(?!=*$)|[\n\t|,"']""", RegexOptions.ExplicitCapture | RegexOptions.Multiline, limitMs: 5000);

    [GeneratedRegex(@"[\s:;=@/?&]", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex WordSeparatorRegex();
}
