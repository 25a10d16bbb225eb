using Cavra.Actors.Hosts.Prompts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Terminals;

/// <summary>Looks up, merges and validates shell state. A machine is a host's name, or <see cref="Worker"/>.</summary>
public static class ShellStates
{
    /// <summary>The machine name of the worker. No host has an empty name.</summary>
    public const string Worker = "";

    private const int JsonOverheadBytes = 64;

    /// <summary>Returns the machines that the step runs on.</summary>
    public static IEnumerable<string> GetMachines(PlannedStep step) => step.HostNames.DefaultIfEmpty(Worker);

    /// <summary>Returns the state of one machine, or null if there is none.</summary>
    public static ShellState? FindForMachine(ImmutableArray<ShellState> states, string machine) =>
        states.IsDefault ? null : states.FirstOrDefault(s => machine == Worker ? s.Hosts.IsEmpty : s.Hosts.Contains(machine));

    /// <summary>Applies changes to variables, and returns the result ordered by name.</summary>
    public static ImmutableArray<ShellVariable> ApplyChanges(IEnumerable<ShellVariable> variables, IEnumerable<ShellVariable> changes) =>
        [.. variables.Concat(changes).Reverse().DistinctBy(v => v.Name, StringComparer.Ordinal).OrderBy(v => v.Name, StringComparer.Ordinal)];

    /// <summary>Transforms every variable. A default array stays a default array.</summary>
    public static ImmutableArray<ShellState> MapVariables(ImmutableArray<ShellState> states, Func<ShellVariable, ShellVariable> transform) =>
        states.IsDefault ? states : [.. states.Select(state => state with { Variables = [.. state.Variables.Select(transform)] })];

    /// <summary>Creates a variable that a failed step may have been about to set. It could be exported, so no later step can ignore it.</summary>
    public static ShellVariable CreateMissing(string name, string problem) => new(name) { Exported = true, Problem = problem };

    /// <summary>Combines the hosts that have equal variables.</summary>
    public static ImmutableArray<ShellState> GroupByVariables(IEnumerable<(string Machine, ImmutableArray<ShellVariable> Variables)> machines) =>
    [
        .. machines.GroupBy(m => new ShellState { Variables = m.Variables }, m => m.Machine)
            .Select(same => same.Key with { Hosts = [.. same.Where(machine => machine != Worker)] }),
    ];

    /// <summary>Returns whether the states exceed the limits for one step.</summary>
    public static bool IsTooLarge(ImmutableArray<ShellState> states) => states.Any(s => s.Variables.Length > ShellState.MaxVariables)
        || states.Sum(s => s.Hosts.Sum(h => h.Length + 3L) + JsonOverheadBytes + s.Variables.Sum(MeasureVariable)) > ShellState.MaxBytes;

    /// <summary>Returns whether a variable from a frame is safe to store and to insert into a script.</summary>
    public static bool IsWellFormed(ShellVariable variable) => ShellVariableRules.CanCarry(variable.Name) && variable.StoredValue is null
        && GetTexts(variable).All(text => text is not null && !text.Contains('\0', StringComparison.Ordinal))
        && variable.Name switch
        {
            _ when variable.Problem is not null => true,
            ShellVariable.Directory => variable is { Value: ['/', ..], Items.IsDefault: true, SealedValue: null },
            ShellVariable.Umask => variable is { Value.Length: 3 or 4, Items.IsDefault: true, SealedValue: null }
                && variable.Value.All(c => c is >= '0' and <= '7'),
            _ => true,
        };

    public static bool IsUnset(ShellVariable variable) => variable is { Value: null, Items.IsDefault: true, SealedValue: null, Problem: null };

    /// <summary>Returns whether the variable is an option that is off or an empty list, which need not be restored.</summary>
    public static bool IsDefaultSetting(ShellVariable variable) =>
        variable is { Name: ['(', ..], Value: null, Items.IsDefaultOrEmpty: true, Problem: null };

    /// <summary>Returns whether a step that saves these names may report the variable.</summary>
    public static bool IsSelected(ImmutableArray<string> names, string name) =>
        names.Contains(name) || names.Contains(ShellVariable.Any) || (ShellOptions.IsOption(name) && names.Contains(ShellVariable.Options));

    public static ImmutableArray<string> GetList(IEnumerable<ShellVariable> variables, string name) =>
        [.. variables.Where(variable => variable.Name == name).SelectMany(GetPlainValues)];

    /// <summary>Returns the variable's values, unless they are secret.</summary>
    public static IEnumerable<string> GetPlainValues(ShellVariable variable) =>
        !variable.Items.IsDefault ? variable.Items : variable.Value is { } value ? [value] : [];

    private static IEnumerable<string> GetTexts(ShellVariable variable) =>
        [variable.Name, variable.Value ?? "", variable.SealedValue ?? "", variable.Problem ?? "", .. variable.Items.IsDefault ? [] : variable.Items];

    private static long MeasureVariable(ShellVariable variable) =>
        JsonOverheadBytes + GetTexts(variable).Sum(text => JsonEncodedText.Encode(Encoding.UTF8.GetBytes(text)).EncodedUtf8Bytes.Length + 3L);
}
