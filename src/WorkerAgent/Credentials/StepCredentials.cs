using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Credentials;

/// <summary>The credentials that a step execution holds until <see cref="End"/> is called.</summary>
internal sealed class StepCredentials
{
    private readonly Func<bool, Task> _end;
    private Task? _ended;

    /// <summary>Creates the credential set.</summary>
    /// <param name="end">Releases all credentials. Its argument is true if all of the step's processes are confirmed to have exited.</param>
    internal StepCredentials(Func<bool, Task> end) => _end = end;

    internal static StepCredentials None { get; } = new(_ => Task.CompletedTask);

    /// <summary>The credentials that the step receives as files.</summary>
    internal ImmutableArray<CredentialFile> Files { get; init; } = [];

    /// <summary>The credentials that the step receives as environment variables.</summary>
    internal ImmutableArray<SecretVariable> Variables { get; init; } = [];

    /// <summary>The IDs of the leased credentials.</summary>
    internal ImmutableArray<string> Ids { get; init; } = [];

    /// <summary>The reason why the step must not start, or null if it may.</summary>
    internal string? Refusal { get; init; }

    /// <summary>Describes which credential expired during the step and why, or returns null. Call it after <see cref="End"/>.</summary>
    internal Func<string?> DescribeExpiry { get; init; } = static () => null;

    internal static StepCredentials Refused(string why) => new(_ => Task.CompletedTask) { Refusal = why };

    /// <summary>Wipes the values, revokes the leases and notifies the orchestrator when the step execution has finished. Idempotent.</summary>
    internal Task End(bool treeGone) => _ended ??= _end(treeGone);

    /// <summary>Returns the credential IDs only, never the secret values.</summary>
    public override string ToString() => $"{nameof(StepCredentials)} {{ {string.Join(", ", Ids)} }}";
}
