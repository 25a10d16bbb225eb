using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Prompts;

/// <summary>Compares the real state of a shell with the one that a line was planned and approved with.</summary>
internal static class PromptLineRules
{
    public static IEnumerable<ShellVariable> SelectUsed(LineNeeds needs, IEnumerable<ShellVariable> state) =>
        state.Where(variable => variable.Problem is null && needs.Uses(variable));

    /// <summary>Returns what the line needs although an earlier line could not keep it, or null.</summary>
    public static string? FindUnavailable(LineNeeds needs, IEnumerable<ShellVariable> state)
    {
        var variables = state.ToList();
        if (needs.FindCall(ShellStates.GetList(variables, ShellVariable.Functions)) is { } function)
            return UnkeptStateFinder.DescribeLostFunction(function);
        return variables.Find(variable => variable.Problem is not null && (needs.Names(variable.Name) || needs.NeedsExport(variable))) is { } lost
            ? $"An earlier line could not keep {ShellStateFormatter.DescribeName(lost.Name)}: {lost.Problem}. To go on without it, open a new shell."
            : null;
    }

    /// <summary>Returns why the line must not start in this state, or null.</summary>
    public static string? FindDifference(PlannedStep step, LineNeeds needs, ImmutableArray<ShellVariable> state)
    {
        var terminal = step.Terminal!;
        var used = SelectUsed(needs, state).ToList();
        var changed = terminal.Expected.FirstOrDefault(expected => !used.Exists(real => IsAsExpected(real, expected, needs)));
        if (step.Action is StepAction.Run)
            changed ??= used.Find(real => terminal.Expected.All(expected => expected.Name != real.Name) && !CanReceive(terminal.Line!, real));
        return changed is null
            ? FindUnavailable(needs, state)
            : $"the line was planned with another value of {ShellStateFormatter.DescribeName(changed.Name)}";
    }

    /// <summary>Returns the variables that a line receives outside its script.</summary>
    public static ImmutableArray<ShellVariable> SelectReceived(PlannedStep step, ImmutableArray<ShellVariable> state)
    {
        if (step.Terminal is not { Line: { ReceivesState: true } line } terminal || state.IsEmpty)
            return [];
        var needs = LineNeeds.ForStep(step);
        return
        [
            .. SelectUsed(needs, state).Where(real => CanReceive(line, real) && terminal.Expected.All(expected => expected.Name != real.Name))
                .Select(real => real with { Exported = real.Exported && needs.NeedsExport(real) }),
        ];
    }

    private static bool CanReceive(PlannedLine line, ShellVariable real) => !ShellOptions.IsOption(real.Name)
        && (line.Hidden.Any(hidden => hidden.Name == real.Name) || (real.IsSourced && !line.Origins.IsEmpty));

    private static bool IsAsExpected(ShellVariable real, ShellVariable expected, LineNeeds needs)
    {
        var isExported = ShellVariableRules.IsMachineSetting(real.Name) ? expected.Exported : real.Exported && needs.NeedsExport(real);
        return expected.Equals(real with { Exported = isExported, IsSourced = expected.IsSourced, IsPrivate = false });
    }
}
