using System.Text.Json.Serialization;

namespace Cavra.Actors.Cli.Workers;

/// <summary>The result of <c>cavra worker token</c>.</summary>
internal sealed record JoinTokenOutput(string Token, string WorkerId, string WorkerUrl, string ExpiresAt);

/// <summary>The claim of an API token that <c>cavra worker enroll</c> reads.</summary>
internal sealed record TenantClaim(string? Tenant);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(JoinTokenOutput))]
[JsonSerializable(typeof(TenantClaim))]
internal sealed partial class WorkerJsonContext : JsonSerializerContext;
