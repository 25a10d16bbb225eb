namespace Cavra.Actors.Runbooks.Uses;

/// <summary>Takes a problem of what an author wrote.</summary>
/// <param name="path">The field.</param>
/// <param name="message">A sentence.</param>
/// <param name="code">A stable code, or null.</param>
internal delegate void ReportProblem(string path, string message, string? code = null);
