using System.Text.Json.Serialization;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Serializes the results that run commands compute themselves.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(SessionDiff))]
[JsonSerializable(typeof(SavedStepOutput))]
internal sealed partial class RunJsonContext : JsonSerializerContext;
