using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Credentials;

/// <summary>What a run holds of credentials, until <see cref="End"/>.</summary>
internal sealed class StepCredentials
{
    private readonly Func<bool, Task> _end;
    private Task? _ended;

    /// <param name="end">Gives everything back; told whether the step's processes are proven gone.</param>
    internal StepCredentials(Func<bool, Task> end) => _end = end;

    internal static StepCredentials None { get; } = new(_ => Task.CompletedTask);

    /// <summary>Shown as files to the step.</summary>
    internal ImmutableArray<CredentialFile> Files { get; init; } = [];

    /// <summary>Given to the step as variables.</summary>
    internal ImmutableArray<SecretVariable> Variables { get; init; } = [];

    /// <summary>Ids of what was leased.</summary>
    internal ImmutableArray<string> Ids { get; init; } = [];

    /// <summary>Why the step must not start; null when it may.</summary>
    internal string? Refusal { get; init; }

    /// <summary>After <see cref="End"/>: which credential expired during the step and why, or null.</summary>
    internal Func<string?> DescribeExpiry { get; init; } = static () => null;

    internal static StepCredentials Refused(string why) => new(_ => Task.CompletedTask) { Refusal = why };

    /// <summary>The run is over: wipes the values, revokes the leases, tells the orchestrator. Repeats do no harm.</summary>
    internal Task End(bool treeGone) => _ended ??= _end(treeGone);

    /// <summary>Leaves the secrets out.</summary>
    public override string ToString() => $"{nameof(StepCredentials)} {{ {string.Join(", ", Ids)} }}";
}
