namespace Cavra.Actors.ApiHost.Endpoints.Inputs;

/// <summary>A stored file: the value of an input of type <c>file</c>.</summary>
internal sealed record InputFileAnswer(string Name, long Size, string Sha256);
