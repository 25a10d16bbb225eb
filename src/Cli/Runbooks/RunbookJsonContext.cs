using System.Text.Json.Serialization;

namespace Cavra.Actors.Cli.Runbooks;

/// <summary>The result of validating a runbook without the server.</summary>
internal sealed record LocalValidation(bool Valid, LocalProblem[] Problems, string[] Warnings);

internal sealed record LocalProblem(int Line, int Column, string Path, string Message, string? Code);

/// <summary>The result for a file that cannot be read.</summary>
internal sealed record ReadFailure(bool Valid, ReadProblem[] Problems);

internal sealed record ReadProblem(int Line, int Column, string Path, string Message);

internal sealed record StaleRunbookList(List<StaleRunbook> Items);

/// <param name="LastWorked">When the last successful run was requested, in the API's format. Null if no run has succeeded.</param>
/// <param name="Gone">The hosts, credentials and runbooks that the runbook refers to but that do not exist.</param>
internal sealed record StaleRunbook(string RunbookId, string? LastWorked, string Environment, string RequestedBy, List<string> Gone);

/// <summary>Serializes the JSON output that the <c>cavra runbook</c> commands produce themselves.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(LocalValidation))]
[JsonSerializable(typeof(ReadFailure))]
[JsonSerializable(typeof(StaleRunbookList))]
internal sealed partial class RunbookJsonContext : JsonSerializerContext;
