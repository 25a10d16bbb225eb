using Cavra.Actors.WorkerAgent.Hosts.Connections;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Credentials;

/// <summary>The credentials that a step execution holds until <see cref="ReleaseAsync"/> is called.</summary>
internal sealed class StepCredentials
{
    private readonly Func<bool, Task> _release;
    private Task? _releaseTask;

    /// <summary>Creates the credential set.</summary>
    /// <param name="release">Releases all credentials. Its argument is true if all of the step's processes are confirmed to have exited.</param>
    internal StepCredentials(Func<bool, Task> release) => _release = release;

    internal static StepCredentials None { get; } = new(_ => Task.CompletedTask);

    /// <summary>The credentials that the step receives as files.</summary>
    internal ImmutableArray<CredentialFile> Files { get; init; } = [];

    /// <summary>The credentials that the step receives as environment variables.</summary>
    internal ImmutableArray<SecretVariable> Variables { get; init; } = [];

    /// <summary>The key for the secrets in the step's shell state, or empty if none was requested or issued.</summary>
    internal ReadOnlyMemory<byte> ShellStateKey { get; init; }

    /// <summary>The IDs of the leased credentials.</summary>
    internal ImmutableArray<string> Ids { get; init; } = [];

    /// <summary>Allows the step to share SSH logins with other commands. Null unless the step belongs to an investigation.</summary>
    internal LoginSharingGrant? LoginSharing { get; set; }

    /// <summary>The reason why the step must not start, or null if it may.</summary>
    internal string? Refusal { get; init; }

    /// <summary>Describes which credential expired during the step and why, or returns null. Call it after <see cref="ReleaseAsync"/>.</summary>
    internal Func<string?> DescribeExpiry { get; init; } = static () => null;

    internal static StepCredentials CreateRefused(string reason) => new(_ => Task.CompletedTask) { Refusal = reason };

    /// <summary>Wipes the values, revokes the leases and notifies the orchestrator when the step execution has finished. Idempotent.</summary>
    internal Task ReleaseAsync(bool processesExited) => _releaseTask ??= _release(processesExited);

    /// <summary>Returns the credential IDs only, never the secret values.</summary>
    public override string ToString() => $"{nameof(StepCredentials)} {{ {string.Join(", ", Ids)} }}";
}
