using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Terminals;

/// <summary>
/// Gives a step the shell state that earlier runs left. The values are known when the run is planned, so policy and approvers see the real
/// values from the start. The rules for which variables a step receives are the same as in <see cref="TerminalPlanner"/>.
/// </summary>
internal static class SharedTerminalBinder
{
    /// <summary>Returns the step with its starting state, and with everything that it may change marked to be saved.</summary>
    public static PlannedStep AttachState(PlannedStep step, SharedTerminal? shared)
    {
        if (shared is null)
            return step;
        // SQL uses no shell state.
        if (DatabaseStepFields.HasSql(step))
            return step with { Database = step.Database is { } database ? database with { Suppliers = shared.Suppliers } : null };
        var block = ShellBlock.Analyze(step.Command);
        ShellBlock[] readers = step.Rollback is { } rollback ? [block, ShellBlock.Analyze(rollback.Command)] : [block];
        var machines = ShellStates.GetMachines(step).Select(m => (Name: m, Variables: SelectVariables(shared, m, readers))).ToList();
        var state = ShellStates.GroupByVariables(machines.Select(m => (m.Name, m.Variables.Select(v => v with { SetBy = [] }).ToImmutableArray())));
        var suppliers = ListSuppliers(shared, machines.SelectMany(m => m.Variables), readers);
        return step with
        {
            Terminal = (step.Terminal ?? new()) with
            {
                Scope = shared.Scope,
                Worker = step.Hosts.IsDefaultOrEmpty ? shared.Worker : null,
                Saves = ListSavedNames(block),
                State = state,
                Suppliers = suppliers.IsEmpty ? default : suppliers,
            },
        };
    }

    /// <summary>Returns the names that a command may change.</summary>
    public static ImmutableArray<string> ListSavedNames(ShellBlock block) => block.UnsupportedInterpreter is not null ? []
        : [.. block.Assigned.Keys.Concat(block.AssignsUnknownNames ? [ShellVariable.Any] : []).Order(StringComparer.Ordinal)];

    /// <summary>Returns the reason why a step from <see cref="AttachState"/> cannot start with its state, or null.</summary>
    public static string? ValidateState(PlannedStep step)
    {
        if (step.Terminal is not { Scope: not null } terminal)
            return null;
        const string remedy = "To clear the variables set by earlier blocks, reset the shell state.";
        if (ShellStates.IsTooLarge(terminal.State))
            return $"The variables set by earlier blocks exceed the limit of {ShellState.MaxBytes / 1024} KiB or {ShellState.MaxVariables} variables. {remedy}";
        if (ShellBlock.Analyze(step.Command).UnsupportedInterpreter is { } interpreter && terminal.State.Any(s => !s.Variables.IsEmpty))
            return $"A {interpreter} script cannot receive the variables or working directory of earlier blocks. {remedy}";
        return ShellStates.GetMachines(step).Select(machine => TerminalStepBinder.ValidateState(step, machine, isRollback: false))
            .FirstOrDefault(problem => problem is not null) is { } found ? $"{char.ToUpperInvariant(found[0])}{found[1..]}. {remedy}" : null;
    }

    private static ImmutableArray<ValueSupplier> ListSuppliers(SharedTerminal shared, IEnumerable<ShellVariable> received, ShellBlock[] readers)
    {
        // Every block receives the previous directory, because the shell exports it.
        var used = received.Where(v => v.Name != ShellVariableRules.PreviousDirectory || Array.Exists(readers, b => b.MayRead(v.Name)));
        var ofState = used.SelectMany(v => v.SetBy.Select(person => new ValueSupplier(person, ShellStateFormatter.DescribeName(v.Name), false)));
        return [.. shared.Suppliers.Concat(ofState).DistinctBy(s => (s.Person, s.IsInText))];
    }

    private static ImmutableArray<ShellVariable> SelectVariables(SharedTerminal shared, string machine, ShellBlock[] readers)
    {
        var own = ShellStates.FindForMachine(shared.States, machine)?.Variables ?? [];
        var fromWorker = machine == ShellStates.Worker ? [] : ShellStates.FindForMachine(shared.States, ShellStates.Worker)?.Variables ?? [];
        var named = shared.Defaults.Concat(fromWorker).Where(v => Array.Exists(readers, b => b.NamesVariable(v.Name))
            && !ShellVariableRules.IsMachineSetting(v.Name) && v.Name != ShellVariableRules.PreviousDirectory);
        var needed = own.Where(v => v.Exported || ShellVariableRules.IsMachineSetting(v.Name) || Array.Exists(readers, b => b.MayRead(v.Name)));
        // A block can replace a value that is unavailable.
        return ShellStates.ApplyChanges(named, needed)
            .RemoveAll(v => v.Problem is not null && readers[0].Assigned.ContainsKey(v.Name) && !readers[0].Expanded.Contains(v.Name)
                && v.Name != ShellVariable.Directory);
    }
}
