using Cavra.Actors.Credentials.Memory;
using Cavra.Actors.Domain.Sources;

namespace Cavra.Actors.Silo.Sources;

/// <summary>The connection details for a Git repository whose address passed the egress check.</summary>
internal sealed record GitRemoteAccess(RepositoryAddress Address)
{
    /// <summary>A token for HTTPS or a private key for SSH. Null if the repository is read anonymously.</summary>
    public SecretBuffer? Secret { get; init; }

    /// <summary>The HTTPS user name to send if the secret is only a token.</summary>
    public string TokenUser { get; init; } = "";

    /// <summary>Additional <c>-c</c> configuration arguments for git.</summary>
    public ImmutableArray<string> ConfigArguments { get; init; } = [];

    /// <summary>The value of <c>GIT_SSH_COMMAND</c>, or null for HTTPS.</summary>
    public string? SshCommand { get; init; }
}
