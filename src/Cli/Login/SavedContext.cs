using System.Text.Json.Serialization;

namespace Cavra.Actors.Cli.Login;

/// <summary>The content of <c>contexts.json</c>.</summary>
internal sealed class SavedContextList
{
    /// <summary>The name of the current context, or null to use the local development instance.</summary>
    public string? Current { get; set; }

    public required List<SavedContext> Contexts { get; init; }

    internal SavedContext? Find(string? name) => Contexts.Find(c => c.Name == name);

    /// <summary>Returns a context that is logged in to the server, preferring the current one.</summary>
    internal SavedContext? FindLoginForServer(Uri server) =>
        Contexts.Where(c => c.Tokens is not null && c.Server == server).OrderByDescending(c => c.Name == Current).FirstOrDefault();

    /// <summary>Returns the CAs that were saved for the server, preferring those of the current context.</summary>
    internal string? FindCaPem(Uri server) =>
        Contexts.Where(c => c.CaPem is not null && c.Server == server).OrderByDescending(c => c.Name == Current).FirstOrDefault()?.CaPem;
}

/// <summary>A named server and the user's login to it.</summary>
internal sealed class SavedContext
{
    public required string Name { get; init; }

    /// <summary>The only server that receives <see cref="Tokens"/>.</summary>
    public required Uri Server { get; init; }

    public required string User { get; init; }

    public required string Tenant { get; init; }

    /// <summary>The PEM certificates of the CAs that are trusted for the server and its identity provider, besides the system's.</summary>
    public string? CaPem { get; init; }

    /// <summary>The OAuth client that obtained the tokens, or null if the user supplied a token.</summary>
    public OAuthClientSettings? Client { get; init; }

    /// <summary>The tokens, or null if the user is logged out.</summary>
    public SavedTokens? Tokens { get; set; }
}

/// <summary>A login's tokens. This is not a record, so that <c>ToString</c> never prints them.</summary>
internal sealed class SavedTokens
{
    /// <summary>The token that is sent to the server.</summary>
    public required string Bearer { get; init; }

    /// <summary>Whether the bearer token is the ID token. Google issues access tokens only for its own APIs.</summary>
    public bool IsIdToken { get; init; }

    public string? Refresh { get; init; }

    /// <summary>When the bearer token expires according to this machine's clock, or null if unknown.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }

    /// <summary>Why the refresh that returned this object left the bearer token unchanged, or null. It is not saved.</summary>
    internal string? RefreshProblem { get; init; }
}

/// <summary>
/// The CLI's registration with the identity provider. It is fixed at login, so that a server cannot later redirect the refresh token.
/// </summary>
internal sealed class OAuthClientSettings
{
    public required string Issuer { get; init; }

    public required string ClientId { get; init; }

    /// <summary>The secret that Google requires from desktop apps. It is not confidential.</summary>
    public string? ClientSecret { get; init; }

    /// <summary>The scopes that were requested at login, or null for a login that an earlier release saved.</summary>
    public string? Scope { get; init; }

    public required Uri TokenEndpoint { get; init; }

    public Uri? RevocationEndpoint { get; init; }
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, WriteIndented = true, RespectNullableAnnotations = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(SavedContextList))]
internal sealed partial class SavedContextJsonContext : JsonSerializerContext;
