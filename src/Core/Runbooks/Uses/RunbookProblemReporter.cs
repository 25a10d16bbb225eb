namespace Cavra.Actors.Runbooks.Uses;

/// <summary>Reports a validation error in a runbook.</summary>
/// <param name="path">The path of the field.</param>
/// <param name="code">A stable error code, or null.</param>
internal delegate void RunbookProblemReporter(string path, string message, string? code = null);
