namespace Cavra.Actors.ApiHost.Tests.Releases.Replay;

/// <summary>A request that can be sent to any development server.</summary>
/// <param name="Target">The path and the query.</param>
internal sealed record ReplayRequest(string Method, string Target)
{
    /// <summary>The claims of the token to send, or null to send none.</summary>
    public ReplayCaller? Caller { get; init; }

    public Dictionary<string, string> Headers { get; init; } = [];

    public string? ContentType { get; init; }

    public byte[]? Body { get; init; }

    /// <summary>The run that the request created when it was recorded.</summary>
    public long? CreatedRun { get; init; }

    /// <summary>How the request differs from its operation's example. It is null for a recorded request.</summary>
    public string? Variant { get; init; }

    public ReplayRequest WithJson(string json) => this with { ContentType = "application/json", Body = Encoding.UTF8.GetBytes(json) };

    public override string ToString()
    {
        var text = $"{Method} {Target} [{Variant ?? Encoding.UTF8.GetString(Body ?? []).ReplaceLineEndings(" ")}";
        return text[..Math.Min(text.Length, 400)] + "]";
    }
}

internal sealed record ReplayCaller(string Sub, string Tenant, ImmutableArray<string> Roles, string? Owner = null);
