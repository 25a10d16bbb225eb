using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Hosts.Prompts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Terminals;

/// <summary>Reads the shell state that is attached to a planned step.</summary>
public static class StepShellState
{
    /// <summary>Returns the variables that the command or rollback starts with. Values that are not known yet are predicted.</summary>
    /// <param name="machine">The machine, or null for the only one of a variant from <see cref="SplitByState"/>.</param>
    public static ImmutableArray<ShellVariable> GetVariables(PlannedStep step, string? machine, bool isRollback)
    {
        if (step.Terminal is not { } terminal)
            return [];
        if (terminal.Line is not null)
            return PromptLineRules.SelectReceived(step, FindVariables(terminal.State) ?? []);
        var variables = FindVariables(terminal.State) ?? terminal.Expected;
        return isRollback
            ? RemoveUnused(ShellStates.ApplyChanges(variables, FindVariables(terminal.Changes) ?? terminal.ExpectedChanges), step.Rollback!.Command)
            : RemoveUnused(variables, step.Command);

        ImmutableArray<ShellVariable>? FindVariables(ImmutableArray<ShellState> states) =>
            (machine is not null ? ShellStates.FindForMachine(states, machine) : states.IsDefaultOrEmpty ? null : states[0])?.Variables;
    }

    /// <summary>Returns the step's command or rollback with its state restored, as policy must evaluate it.</summary>
    public static StepCommand GetCommandWithState(PlannedStep step, bool isRollback)
    {
        var command = SecretStandIns.Assign(isRollback ? step.Rollback!.Command : step.Command, step.Credentials);
        var variables = GetVariables(step, null, isRollback);
        if (step.Terminal?.Line is not { } line)
            return ShellRestoreScript.PrependState(command, variables);
        return step.Action is StepAction.Run ? PromptScript.ToPolicyCommand(command, line, variables) : command;
    }

    /// <summary>Returns the call with its machine's state restored, and with the names to save and the secrets to deliver.</summary>
    public static ConnectorCall AddState(ConnectorCall call, bool isRollback)
    {
        if (call.Step.Terminal is not { } terminal)
            return call;
        if (terminal.Line is not null && (!PromptHooks.AreNeeded(terminal) || call.Step.Action is not StepAction.Run))
            return call;
        var variables = GetVariables(call.Step, call.Host?.Name ?? ShellStates.Worker, isRollback);
        return call with
        {
            Command = terminal.Line is null ? ShellRestoreScript.PrependState(call.Command, variables) : PromptScript.EnsureScript(call.Command),
            IsRollback = isRollback,
            SavedVariables = isRollback ? [] : terminal.Saves,
            SecretVariables = [.. variables.Where(v => v.SealedValue is not null).Select(v => ShellRestoreScript.GetSecretVariableName(v.Name))],
        };
    }

    /// <summary>Returns whether the step's command starts with a state that is not part of its text.</summary>
    public static bool ReceivesState(PlannedStep step) =>
        step.HasOutsideState && step.Terminal is not { Line: null, Scope: null, Sources.IsEmpty: true };

    /// <summary>Returns whether an earlier step computes the step's directory, and none of its variables.</summary>
    public static bool ReceivesOnlyDirectory(PlannedStep step) =>
        step.Terminal is { Line: null, Scope: null, Expected: [{ Name: ShellVariable.Directory }] };

    /// <summary>Returns one copy of the step for each distinct state of its hosts, so that policy can evaluate every variant.</summary>
    public static IEnumerable<PlannedStep> SplitByState(PlannedStep step) => step.Terminal is not { } terminal ? [step]
        : ShellStates.GetMachines(step)
            .Select(m => (State: ShellStates.FindForMachine(terminal.State, m), Changes: ShellStates.FindForMachine(terminal.Changes, m)))
            .Distinct()
            .Select(found => step with { Terminal = terminal with { State = ToArray(found.State), Changes = ToArray(found.Changes) } });

    internal static string? FindProblem(ShellVariable variable, StepCommand command) => variable.Problem
        ?? (!ShellStates.IsWellFormed(variable) ? "it is malformed"
            : !variable.Items.IsDefault && !ShellRestoreScript.IsBashScript(command) ? "it is an array, and this step does not run in bash"
            : null);

    /// <summary>Removes the variables that cannot be restored but do not matter, such as the helper arrays of a sourced file.</summary>
    private static ImmutableArray<ShellVariable> RemoveUnused(ImmutableArray<ShellVariable> variables, StepCommand command)
    {
        var optional = variables.Where(v => !v.Exported && ShellVariableRules.CanCarry(v.Name) && !ShellVariableRules.IsMachineSetting(v.Name)
            && FindProblem(v, command) is not null).ToList();
        if (optional.Count == 0)
            return variables;
        var block = ShellBlock.Analyze(command);
        return variables.RemoveRange(optional.Where(v => !block.NamesVariable(v.Name)));
    }

    private static ImmutableArray<ShellState> ToArray(ShellState? state) => state is null ? default : [state];
}
