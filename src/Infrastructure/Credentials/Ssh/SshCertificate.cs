namespace Cavra.Actors.Credentials.Ssh;

/// <summary>What a certificate lets its holder do.</summary>
public sealed record SshCertificate
{
    /// <summary>Number by which logs name it.</summary>
    public required ulong Serial { get; init; }

    /// <summary>Text that sshd logs with each login.</summary>
    public required string KeyId { get; init; }

    /// <summary>Names of which a host wants one: the account, or what its principals file has.</summary>
    public required ImmutableArray<string> Principals { get; init; }

    /// <summary>From when on it counts.</summary>
    public required DateTimeOffset ValidFrom { get; init; }

    /// <summary>Until when it counts, for logins; a login that stands goes on.</summary>
    public required DateTimeOffset ValidUntil { get; init; }

    /// <summary>What runs in place of whatever the client asks for; null where it may ask for anything.</summary>
    public required string? Command { get; init; }

    /// <summary>Addresses and networks from which it counts, with commas between them; null for all.</summary>
    public string? Sources { get; init; }

    /// <summary>Whether its holder may connect through the host to others.</summary>
    public bool MayForward { get; init; }
}
