using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;
using Cavra.Actors.WorkerAgent.Sandbox.Probes;
using Cavra.Actors.Workers.Channel;

namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>Checks before a session starts on this worker, so that it fails here and not in the middle.</summary>
/// <param name="proofs">Proofs of controls; null where nothing is ever run (bench).</param>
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

    /// <summary>Profiles of the plan that must be proven before <see cref="Run"/> can say anything of them.</summary>
    internal ImmutableArray<SandboxProfile> Unproven(AssignFrame frame, ImmutableArray<PlannedStep> steps) =>
    [
        .. Profiles(frame, steps).Select(SandboxProfile.Find).OfType<SandboxProfile>()
            .Where(profile => proofs is not null && profile.Proven && machine.Missing(profile) is null && proofs.Fresh(profile) is null),
    ];

    /// <summary>Proves them.</summary>
    internal async Task<ImmutableArray<ControlProof>> Prove(ImmutableArray<SandboxProfile> profiles)
    {
        var taken = ImmutableArray.CreateBuilder<ControlProof>();
        foreach (var profile in profiles)
            taken.Add(await proofs!.Prove(profile));
        return taken.DrainToImmutable();
    }

    /// <param name="failed">Proofs that were just tried; what they found broken is refused by its name.</param>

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
        // The longest path or reason must not make the whole frame one that is refused.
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
