using System.Text.Json.Serialization;

namespace Cavra.Actors.Cli.Wrap.Terraform;

/// <summary>The stored form of a <see cref="SavedPlan"/>.</summary>
internal sealed record SavedPlanFile(string Cloud, string[] Command, string Digest, string Text, byte[] Archive);

/// <summary>The real tool's record of the backend that it has initialized.</summary>
internal sealed record SavedBackendFile(SavedBackend? Backend);

internal sealed record SavedBackend(string? Type, Dictionary<string, object?>? Config);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(SavedPlanFile))]
[JsonSerializable(typeof(SavedBackendFile))]
internal sealed partial class TerraformJsonContext : JsonSerializerContext;
