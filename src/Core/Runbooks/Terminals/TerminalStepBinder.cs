using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Terminals;

/// <summary>Attaches shell state to a planned step. The server and the worker do this independently and must get the same digests.</summary>
public static class TerminalStepBinder
{
    /// <summary>Returns the step with its starting state and its rollback's state, and with its digests recomputed.</summary>
    public static PlannedStep BindState(PlannedStep step, ImmutableArray<ShellState> state, ImmutableArray<ShellState> changes, StepOrigin origin)
    {
        if (step.Terminal is not { } terminal)
            return step;
        step = step with { Terminal = terminal with { State = state, Changes = changes } };
        return step with { Digest = StepDigest.ComputeForStep(step, origin), RollbackDigest = StepDigest.ComputeForRollback(step, origin) };
    }

    /// <summary>Returns the reason why the command or rollback cannot run on the machine with the step's state, or null.</summary>
    public static string? ValidateState(PlannedStep step, string machine, bool isRollback)
    {
        if (step.Terminal is not { } terminal)
            return null;
        if (terminal.Line is not null)
            return StepShellState.GetVariables(step, machine, isRollback).All(ShellStates.IsWellFormed) ? null : "the shell state is malformed";
        var place = machine == ShellStates.Worker ? "" : $" on {machine}";
        if (!terminal.Sources.IsEmpty && ShellStates.FindForMachine(terminal.State, machine) is null)
            return $"the shell state of earlier steps is not available{place}";
        if (isRollback && !terminal.ExpectedChanges.IsEmpty && ShellStates.FindForMachine(terminal.Changes, machine) is null)
            return $"the rollback needs variables or a working directory from the step, but some of them were not set{place}";
        var command = isRollback ? step.Rollback!.Command : step.Command;
        var variables = StepShellState.GetVariables(step, machine, isRollback);
        foreach (var variable in variables)
        {
            if (StepShellState.FindProblem(variable, command) is { } problem)
                return $"{ShellStateFormatter.DescribeName(variable.Name)} is not available{place}: {problem}";
        }

        // A predicted value is a constant that the author wrote. In a notebook, policy evaluated the real values when the run was planned.
        var known = terminal.Scope is null ? terminal.Expected : StepShellState.GetVariables(step, machine, isRollback: false);
        var predicted = known.Concat(terminal.ExpectedChanges).Select(v => (v.Name, v.Value)).ToHashSet();
        return ValidateOperands(command, variables.Where(v => !predicted.Contains((v.Name, v.Value))));
    }

    /// <summary>
    /// Applies the rules for input values to carried values, so that they cannot become options or leave the author's directory. Returns
    /// an error message, or null.
    /// </summary>
    public static string? ValidateOperands(StepCommand command, IEnumerable<ShellVariable> variables)
    {
        const string prefix = "steps.terminal.";
        var values = variables.Where(v => command.Shell && v.Value is not null && !ShellVariableRules.IsMachineSetting(v.Name))
            .ToDictionary(v => prefix + v.Name, v => v.Value!, StringComparer.Ordinal);
        if (values.Count == 0)
            return null;
        var assignments = string.Concat(values.Keys.Select(key => $"{key[prefix.Length..]}={{{{{key}}}}}\n"));
        var script = command.Argv[0].Replace("{{", "{ {", StringComparison.Ordinal);
        if (ArgumentInjectionValidator.ValidateValues(ShellRestoreScript.InsertAfterShebang(script, assignments), values) is not { } problem)
            return null;
        // The validator's message quotes the value, which must not be stored.
        var name = values.Keys.Where(key => problem.Contains(key, StringComparison.Ordinal)).MaxBy(key => key.Length);
        return $"the value of {(name is null ? "a variable" : "$" + name[prefix.Length..])} from an earlier step would change what the command does. "
            + "For example, it could be read as an option, or as a path outside the intended directory";
    }
}
