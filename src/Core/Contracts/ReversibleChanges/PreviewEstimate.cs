using System.Text.Json.Serialization;

namespace Cavra.Actors.Sessions;

/// <summary>An inspection that only informs approvers. It is kept beside the plan, so it changes no digest (ADR 47).</summary>
[GenerateSerializer, Alias("cavra.step-estimate"), Immutable]
public sealed record PreviewEstimate
{
    /// <summary>The capability of a worker that performs estimates. No other worker is asked for one.</summary>
    public const string Capability = "estimates";

    /// <summary>How many of a step's hosts are asked.</summary>
    public const int MaxHosts = 16;

    /// <summary>The line that precedes the result.</summary>
    public const string Label = "Estimate: the step runs even if its result differs from this.";

    /// <summary>How long one estimate can take. An approval request starts no further estimate after this time.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    /// <summary>How long the estimate of a Kubernetes step can take, if each of its changes is tried within <see cref="Timeout"/>.</summary>
    public static readonly TimeSpan ClusterTimeout = TimeSpan.FromMinutes(3);

    /// <summary>The inspected step.</summary>
    [Id(0)] public required int StepNumber { get; init; }

    /// <summary>The checks that policy allows before the approval.</summary>
    [Id(1)] public required UnnumberedPreview Inspection { get; init; }

    /// <summary>The files and services that the step changes on its hosts. Omitted for other targets.</summary>
    [Id(2), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public PlannedHostChange? HostChange { get; init; }

    /// <summary>Returns the step as its inspection sees it. It uses only the credentials that the step has anyway.</summary>
    public PlannedStep ApplyTo(PlannedStep step)
    {
        step = step with { Inspection = Inspection with { IsEstimate = true }, HostChange = HostChange };
        if (step.Rollout is null)
            return step;
        var hosts = step.Hosts.Take(MaxHosts).Select(host => host with { SudoCredential = host.SudoCredential ?? host.BecomeCredential });
        return step with { Hosts = [.. hosts] };
    }
}
