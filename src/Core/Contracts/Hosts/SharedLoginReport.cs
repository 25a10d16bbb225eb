using Cavra.Actors.Identity;

namespace Cavra.Actors.Hosts;

/// <summary>An idle SSH login that a worker keeps open for later commands of an investigation (docs/adr/0039).</summary>
/// <param name="LoginId">The number that the worker gave the login.</param>
/// <param name="Host">The host's name in the inventory.</param>
/// <param name="HostDigest">A hash of the connection settings of the host and its jump hosts.</param>
/// <param name="SharingTokens">The sharing tokens from the leases of the keys that the login used.</param>
[GenerateSerializer, Alias("cavra.shared-login-report"), Immutable]
public sealed record SharedLoginReport(int LoginId, string Host, string HostDigest, ImmutableArray<string> SharingTokens)
{
    /// <summary>The maximum number of idle shared logins per worker.</summary>
    public const int MaxPerWorker = 64;

    public const int MaxTokens = 16;

    public const int MaxTokenLength = 512;

    /// <summary>How long after a login a later command may still use it. This is the maximum duration of a credential lease.</summary>
    public static readonly TimeSpan MaxLifetime = TimeSpan.FromMinutes(5);
}

/// <summary>An SSH login that an earlier command of the same investigation made.</summary>
/// <param name="SessionId">The ID of the run that logged in.</param>
/// <param name="AgeMs">The age of the login in milliseconds when the command began to use it.</param>
[GenerateSerializer, Alias("cavra.reused-login"), Immutable]
public sealed record ReusedLogin(SessionId SessionId, long AgeMs);
