namespace Cavra.Actors.ApiHost.Endpoints.Inputs;

/// <summary>An uploaded file. Pass this object as the value of a runbook input of type <c>file</c>.</summary>
internal sealed record InputFileAnswer(string Name, long Size, string Sha256);
