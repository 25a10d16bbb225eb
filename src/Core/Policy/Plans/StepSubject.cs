using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Plans;

/// <summary>Words the step that a rule's reason is about. Like <see cref="StepLabeler"/>, it uses only numbers that people see.</summary>
internal sealed class StepSubject(CompileRequest request)
{
    private readonly bool _isTyped = request.Runbook.RunbookId is AdHocCommand.RunbookId or PlannedUndo.RunbookId;
    private readonly bool _hasPreviews = request.Runbook.EnumerateAllSteps().Any(entry => entry.Step.Preview is not null);

    /// <summary>Returns the start of a sentence. A typed command is not quoted, because its text may be private.</summary>
    public string Format(PlannedStep step)
    {
        if (_isTyped)
            return CountCommands() == 1 ? "The command" : "A command";
        return _hasPreviews ? $"“{StepLabeler.FormatName(step.Name)}”" : $"Step {step.Number}";
    }

    private int CountCommands() => request.Runbook.Steps.Count(step => step.StepId is null);
}
