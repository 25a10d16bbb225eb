namespace Cavra.Actors.Credentials.Ssh;

/// <summary>The contents of an SSH user certificate: its identity, validity period and permissions.</summary>
public sealed record SshCertificate
{
    /// <summary>The serial number that identifies the certificate in logs.</summary>
    public required ulong Serial { get; init; }

    /// <summary>The identifier that sshd logs with each login.</summary>
    public required string KeyId { get; init; }

    /// <summary>The principals, one of which the host must accept: the username or an entry in the host's principals file.</summary>
    public required ImmutableArray<string> Principals { get; init; }

    /// <summary>The start of the validity period.</summary>
    public required DateTimeOffset ValidFrom { get; init; }

    /// <summary>The end of the validity period. It applies only to new logins, so established connections continue.</summary>
    public required DateTimeOffset ValidUntil { get; init; }

    /// <summary>The command that runs regardless of what the client requests, or null to allow any command.</summary>
    public required string? ForcedCommand { get; init; }

    /// <summary>The comma-separated addresses and networks from which the certificate is valid, or null for any source.</summary>
    public string? SourceAddresses { get; init; }

    /// <summary>Whether the holder may use port forwarding to connect through the host to other hosts.</summary>
    public bool AllowsPortForwarding { get; init; }
}
