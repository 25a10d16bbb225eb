using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;
using Cavra.Actors.WorkerAgent.Sandbox.Probes;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>Checks that a session can run on this worker before it starts, so that it fails early instead of partway through.</summary>
/// <param name="proofs">Verifies the sandbox controls. Null in benchmarks, where nothing is executed.</param>
internal sealed class Preflight(
    MachineControls machine,
    ControlProofs? proofs,
    TargetResolver targets,
    ImmutableArray<string> capabilities,
    IStepPolicy policy,
    WritablePaths paths,
    WorkFolders folders
)
{
    private const int LongestDetail = 4000;

    /// <summary>Returns the plan's sandbox profiles whose controls must be verified before calling <see cref="Run"/>.</summary>
    internal ImmutableArray<SandboxProfile> Unproven(AssignFrame frame, ImmutableArray<PlannedStep> steps) =>
    [
        .. Profiles(frame, steps).Select(SandboxProfile.Find).OfType<SandboxProfile>()
            .Where(profile => proofs is not null && profile.Proven && machine.Missing(profile) is null && proofs.Fresh(profile) is null),
    ];

    /// <summary>Probes the sandbox controls of each profile and returns the results.</summary>
    internal async Task<ImmutableArray<ControlProof>> Prove(ImmutableArray<SandboxProfile> profiles)
    {
        var taken = ImmutableArray.CreateBuilder<ControlProof>();
        foreach (var profile in profiles)
            taken.Add(await proofs!.Prove(profile));
        return taken.DrainToImmutable();
    }

    /// <summary>Runs all preflight checks and returns their results.</summary>
    /// <param name="failed">Probe results that were just obtained. Each broken control becomes a failed check with the control's name.</param>

    internal ImmutableArray<PreflightCheck> Run(AssignFrame frame, ImmutableArray<PlannedStep> steps, ImmutableArray<ControlProof> failed = default)
    {
        var checks = ImmutableArray.CreateBuilder<PreflightCheck>();
        checks.Add(WorkFolder());
        checks.Add(Capabilities(frame));
        foreach (var name in Profiles(frame, steps))
            checks.AddRange(Profile(name));
        if (!failed.IsDefault)
            checks.AddRange(
                failed
                    .Select(proof => proof.Broken)
                    .OfType<ProbeResult>()
                    .Select(broken => new PreflightCheck("sandbox." + broken.Control, false, $"probe {broken.Name}: {broken.Broken}"))
            );
        checks.Add(First("commands", steps, step => Command(frame, step)));
        checks.Add(First("writable", steps, step => step.Writable.Select(paths.Refusal).FirstOrDefault(refusal => refusal is not null)));
        checks.Add(First("network", steps, Network));
        // Truncate details so that a long path or reason does not make the server reject the whole frame.
        return
        [
            .. checks.Select(check => check.Detail is { Length: > LongestDetail } detail ? check with { Detail = detail[..LongestDetail] } : check),
        ];
    }

    private static IEnumerable<string> Profiles(AssignFrame frame, ImmutableArray<PlannedStep> steps) =>
        steps.Select(step => step.SandboxProfile).Append(frame.SandboxProfile).Distinct(StringComparer.Ordinal);

    private static PreflightCheck First(string name, ImmutableArray<PlannedStep> steps, Func<PlannedStep, string?> refusal)
    {
        foreach (var step in steps)
            if (refusal(step) is { } why)
                return new PreflightCheck(name, false, $"step {step.Number}: {why}");
        return new PreflightCheck(name, true, null);
    }

    private PreflightCheck WorkFolder()
    {
        try
        {
            folders.Try();
            return new PreflightCheck("work_folder", true, null);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return new PreflightCheck("work_folder", false, error.Message);
        }
    }

    private PreflightCheck Capabilities(AssignFrame frame)
    {
        var missing = frame.WorkerRequirements.Capabilities.Except(capabilities, StringComparer.Ordinal).ToList();
        return new PreflightCheck("capabilities", missing.Count == 0, missing.Count == 0 ? null : "missing: " + string.Join(", ", missing));
    }

    private IEnumerable<PreflightCheck> Profile(string name)
    {
        if (SandboxProfile.Find(name) is not { } profile)
            return [new PreflightCheck("sandbox.profile", false, $"unknown sandbox profile {name}")];
        return machine
            .Check(profile)
            .Select(check => new PreflightCheck(
                "sandbox." + check.Name,
                check.Ok || !check.Required,
                check.Ok ? check.Detail : check.Detail + (check.Required ? "" : " (not required)")
            ));
    }

    private string? Command(AssignFrame frame, PlannedStep step) =>
        policy.Refusal(frame, step, isRollback: false) ?? (step.Rollback is null ? null : policy.Refusal(frame, step, isRollback: true));

    private string? Network(PlannedStep step)
    {
        if (step.Network.IsEmpty)
            return null;
        return SandboxProfile.Find(step.SandboxProfile) is { AllowsNetwork: false }
            ? $"profile {step.SandboxProfile} does not allow network access"
            : step.Network.Select(targets.Refusal).FirstOrDefault(refusal => refusal is not null);
    }
}
