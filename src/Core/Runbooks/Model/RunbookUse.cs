namespace Cavra.Actors.Runbooks.Model;

/// <summary>A runbook whose steps were copied into another runbook when that runbook was stored.</summary>
/// <param name="RunbookId">The ID of the used runbook.</param>
/// <param name="Version">The version of the used runbook.</param>
/// <param name="Through">The intermediate runbooks of an indirect use, outermost first. Empty for a direct use.</param>
public sealed record RunbookUse(string RunbookId, int Version, ImmutableArray<string> Through);

/// <summary>A value that a runbook returns to the runbook that uses it.</summary>
/// <param name="Name">The name in <c>{{steps.ID.NAME}}</c>, where ID is the ID of the <c>use</c> step.</param>
/// <param name="Value">The template that refers to the step output to return.</param>
public sealed record RunbookOutput(string Name, string Value);

/// <summary>The parsed <c>use</c> field of a step: the runbook to include and the values passed to its inputs.</summary>
internal sealed record UseStepDeclaration(string RunbookId, ImmutableArray<UseStepInput> Inputs);

/// <summary>A value passed to an input of a used runbook, with templates still unresolved.</summary>
/// <param name="Values">The single value, or the items of a list.</param>
/// <param name="IsList">Whether the source writes the value as a list.</param>
internal sealed record UseStepInput(string Name, ImmutableArray<string> Values, bool IsList);
