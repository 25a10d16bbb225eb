using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Calls;

/// <summary>One command for a connector to run.</summary>
/// <param name="Command">The step's command, or the command of its rollback.</param>
/// <param name="Host">The target host, if the connector requires one.</param>
/// <param name="Nonce">An unguessable string for this call, used to distinguish the connector's own output from the command's output.</param>
public sealed record ConnectorCall(PlannedStep Step, StepCommand Command, PlannedHost? Host, string Nonce)
{
    /// <summary>The user that the command runs as on the host, or null for the login user.</summary>
    public string? Become { get; init; }

    /// <summary>Whether the command reads the rest of standard input. Closing the input then does not kill it, so it must exit by itself.</summary>
    public bool ReadsInput { get; init; }

    /// <summary>What the worker has learned about the host.</summary>
    public HostNeeds Needs { get; init; }

    /// <summary>The ID of the password for each sudo in the command, or null.</summary>
    internal string? SudoCredential { get; init; }

    /// <summary>Whether the command must run inside the service of its step's lockout guard.</summary>
    public bool IsGuarded { get; init; }

    /// <summary>Whether a process for several hosts runs the step's rollback.</summary>
    public bool IsRollback { get; init; }

    /// <summary>The hosts that one process handles, for a connector that supports several hosts per process.</summary>
    public ImmutableArray<PlannedHost> Hosts { get; init; } = [];

    /// <summary>The step's hosts in other batches that an earlier start of the process asked to reach.</summary>
    public ImmutableArray<PlannedHost> DelegateHosts { get; init; } = [];

    /// <summary>The hosts for which the process needs logins.</summary>
    public IEnumerable<PlannedHost> LoginHosts => Hosts.Concat(DelegateHosts);

    /// <summary>The host names of each process of this attempt, in order, including <see cref="Hosts"/>. Empty if there is no batch.</summary>
    public ImmutableArray<ImmutableArray<string>> Waves { get; init; } = [];

    /// <summary>
    /// The command for each entry of <see cref="Hosts"/>, if it uses per-host outputs of earlier steps. A default array means that all
    /// hosts share one command.
    /// </summary>
    public ImmutableArray<StepCommand> PerHostCommands { get; init; }

    /// <summary>The shell variables whose values the command reports for later steps.</summary>
    public ImmutableArray<string> SavedVariables { get; init; } = [];

    /// <summary>The environment variables that deliver secrets from earlier steps. They follow those of the step's credentials.</summary>
    public ImmutableArray<string> SecretVariables { get; init; } = [];
}
