namespace Cavra.Actors.Runbooks.Uses;

/// <summary>A runbook whose steps another one holds, as they were when that one was stored.</summary>
/// <param name="RunbookId">The used runbook.</param>
/// <param name="Version">Its version.</param>
/// <param name="Through">When it is used by another used runbook: those between, the outermost first. Empty when it is used directly.</param>
public sealed record RunbookUse(string RunbookId, int Version, ImmutableArray<string> Through);

/// <summary>A value that a runbook gives back to one that uses it.</summary>
/// <param name="Name">Its name there: <c>{{steps.ID.NAME}}</c>, with the id of the step that uses the runbook.</param>
/// <param name="Value">The template of the step's output that it is.</param>
public sealed record RunbookOutput(string Name, string Value);

/// <summary>What a step with <c>use</c> says.</summary>
/// <param name="RunbookId">The runbook to use.</param>
/// <param name="Given">The inputs that it is given.</param>
internal sealed record StepUse(string RunbookId, ImmutableArray<GivenInput> Given);

/// <summary>A value for an input of a used runbook, templates in place.</summary>
/// <param name="Name">The input.</param>
/// <param name="Texts">The value, or the items of a list.</param>
/// <param name="IsList">Whether it is written as a list.</param>
internal sealed record GivenInput(string Name, ImmutableArray<string> Texts, bool IsList);
