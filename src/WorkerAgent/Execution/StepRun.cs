using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Redaction;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Credentials;
using Cavra.Actors.WorkerAgent.Execution.Keeping;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>One step, or its rollback, ready to run: everything has been checked.</summary>
internal sealed record StepRun
{
    internal required StepCommand Command { get; init; }

    /// <summary>The step as it was planned; null for what the worker itself runs.</summary>
    internal PlannedStep? Planned { get; init; }

    /// <summary>Whether it takes the step back: then every host has its turn, whatever becomes of the others.</summary>
    internal bool IsRollback { get; init; }

    /// <summary>Whether it is the step's preview, which runs again right before it.</summary>
    internal bool IsPreview { get; init; }

    /// <summary>The hosts of this run, in order; empty when the step acts on none.</summary>
    internal ImmutableArray<PlannedHost> Hosts { get; init; } = [];

    internal required SandboxProfile Profile { get; init; }

    /// <summary>Host folder that is /work inside, made when it is not there; kept between the steps of a session.</summary>
    internal required string WorkFolder { get; init; }

    internal string Cwd { get; init; } = "/work";

    /// <summary>After this the process tree is killed.</summary>
    internal required TimeSpan Timeout { get; init; }

    internal ImmutableArray<string> Writable { get; init; } = [];

    /// <summary>The paths of <see cref="Writable"/> that are mounted read-only, because the step is read-only.</summary>
    internal ImmutableArray<string> ReadOnlyPaths { get; init; } = [];

    internal ImmutableArray<string> Network { get; init; } = [];

    internal StepExpectation Expect { get; init; } = new(0, null);

    internal ImmutableDictionary<string, string> Environment { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>Variables whose values are secrets.</summary>
    internal ImmutableArray<SecretVariable> SecretEnvironment { get; init; } = [];

    internal ImmutableArray<CredentialFile> Credentials { get; init; } = [];

    /// <summary>Certificates for its logins; null when its hosts take stored keys.</summary>
    internal LoginCertificates? Certificates { get; init; }

    /// <summary>Files that it is given, each where its command names it.</summary>
    internal ImmutableArray<StepFile> Files { get; init; } = [];

    /// <summary>Stores the files that it keeps; null when it keeps none.</summary>
    internal FileKeeper? Keeper { get; init; }

    /// <summary>Whether the session is to pause: then no further host begins.</summary>
    internal Func<bool> IsHeld { get; init; } = static () => false;

    /// <summary>The steps after it.</summary>
    internal ImmutableArray<PlannedStep> Later { get; init; } = [];

    /// <summary>Knows what must not appear in output: the step's secrets are registered with it.</summary>
    internal Redactor Redactor { get; init; } = new(RedactionRules.BuiltIn);

    /// <summary>Leaves the secrets out.</summary>
    public override string ToString() => $"{nameof(StepRun)} {{ {Profile.Name} }}";
}

/// <summary>How a step ended.</summary>
internal sealed record StepEnd
{
    internal required StepOutcome Outcome { get; init; }

    internal StepReason? Reason { get; init; }

    internal int? ExitCode { get; init; }

    /// <summary>Whether no process of the step is left. Its leases are proven over only then.</summary>
    internal bool TreeGone { get; init; } = true;

    /// <summary>Ids of the credentials that it held.</summary>
    internal ImmutableArray<string> CredentialIds { get; init; } = [];

    /// <summary>From the gate's opening to the end of the tree.</summary>
    internal long ExecutionMs { get; init; }

    /// <summary>Plain words, never a secret.</summary>
    internal string? Detail { get; init; }

    internal bool Truncated { get; init; }

    internal long LastStreamSeq { get; init; }

    /// <summary>The end of standard output, redacted.</summary>
    internal string StdoutTail { get; init; } = "";

    /// <summary>The end of standard error, redacted.</summary>
    internal string StderrTail { get; init; } = "";

    /// <summary>What it found for later steps, redacted; default when nothing.</summary>
    internal ImmutableArray<NamedValue> Outputs { get; init; }

    /// <summary>Files that are stored with the run; default when none.</summary>
    internal ImmutableArray<KeptFile> KeptFiles { get; init; }

    /// <summary>How often something was masked in its output.</summary>
    internal ImmutableArray<RedactionCount> Redactions { get; init; } = [];

    internal static StepEnd NotRun(StepReason reason, string detail) =>
        new() { Outcome = StepOutcome.NotRun, Reason = reason, Detail = detail };
}
