using Cavra.Actors.Operations;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>The field of a stored runbook that requires the highest format level. Older servers cannot read it.</summary>
/// <param name="Level">The <see cref="FormatLevel"/> that all servers must support, or 0 if every release can read the runbook.</param>
/// <param name="Path">The path of the field in the document.</param>
public readonly record struct FormatLevelRequirement(int Level, string Path);
