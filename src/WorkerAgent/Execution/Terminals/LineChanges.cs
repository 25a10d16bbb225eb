using Cavra.Actors.Hosts.Privacy;
using Cavra.Actors.Hosts.Prompts;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Execution.Terminals;

/// <summary>Compares the snapshots from before and after a line of a shell.</summary>
internal sealed class LineChanges(PlannedStep step, Dictionary<string, ShellVariable> before, Dictionary<string, ShellVariable> after)
{
    private const int MaxNamedDefinitions = 10;

    private readonly PlannedTerminal _terminal = step.Terminal!;

    /// <summary>A line's own variables are listed even if they look unchanged, because an earlier line or the profile can differ.</summary>
    internal List<ShellVariable> List()
    {
        var unset = PromptScript.ListUnsetNames(step.Command);
        var names = before.Keys.Union(after.Keys).Union(unset.Intersect(_terminal.Saves))
            .Where(name => name != ShellVariable.Dropped && ShellStates.IsSelected(_terminal.Saves, name))
            .Where(name => HasChanged(name) || (name != "OLDPWD" && _terminal.Saves.Contains(name)));
        return [.. names.Select(name => after.GetValueOrDefault(name) ?? new(name))];
    }

    /// <summary>Returns whether the value comes from a sourced file, or may have been derived from one.</summary>
    internal bool IsConfidential(ShellVariable variable) => !PrivateValues.IsSetting(variable.Name)
        && _terminal.Line is { ReceivesSecrets: true } or { Sources.IsEmpty: false } && ShellStates.GetPlainValues(variable).Any();

    internal IEnumerable<string> ListNotices()
    {
        var others = ListNew(ShellVariable.Dropped).Select(entry => entry.Replace('=', ' '));
        var dropped = others.Concat(ListNew(ShellVariable.Functions).Select(name => "function " + name)).ToList();
        if (dropped.Count > MaxNamedDefinitions)
            dropped = [.. dropped.Take(MaxNamedDefinitions), FormattableString.Invariant($"and {dropped.Count - MaxNamedDefinitions} more")];
        if (dropped.Count > 0)
            yield return $"not kept for later lines: {string.Join(", ", dropped)}\n";
        if (HasChanged("PATH"))
            yield return "reads and file commands keep using the system's programs, whatever the PATH is\n";
    }

    private bool HasChanged(string name) => before.GetValueOrDefault(name) != after.GetValueOrDefault(name);

    private IEnumerable<string> ListNew(string name) => ShellStates.GetList(after.Values, name).Except(ShellStates.GetList(before.Values, name));
}
