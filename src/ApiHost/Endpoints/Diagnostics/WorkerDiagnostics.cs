using Cavra.Actors.Application.Workers;
using Cavra.Actors.Installation.Diagnostics;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.Workers;

namespace Cavra.Actors.ApiHost.Endpoints.Diagnostics;

/// <summary>Checks that each environment has a worker that can take its runs. One worker's problem is a warning while another can.</summary>
internal static class WorkerDiagnostics
{
    private const int MaxListedWorkers = 5;

    public static IEnumerable<DiagnosticCheck> RunChecks(List<WorkerView> workers, IEnumerable<TargetEnvironment> environments, PolicyData policy) =>
        environments.Select(environment => CheckEnvironment(environment, workers, policy))
            .Concat(workers.Select(worker => FindProblem(worker, policy)).OfType<DiagnosticCheck>());

    private static DiagnosticCheck CheckEnvironment(TargetEnvironment environment, List<WorkerView> workers, PolicyData policy)
    {
        var name = environment.ToWireName();
        var serving = workers.FindAll(w => w.Environments.Contains(environment));
        var ready = serving.FindAll(w => WorkerAcceptancePredictor.IsAvailable(w)
            && WorkerSandboxRules.ListProfiles(environment).Any(profile => WorkerSandboxRules.FindProfileProblem(w, profile) is null)
            && (environment == TargetEnvironment.Dev || WorkerPresetRules.FindProblem(w, policy) is null));
        var check = ready.Count > 0
            ? DiagnosticCheck.ForSuccess("workers", "ready: " + FormatNames(ready))
            : serving.Count == 0
                // Many installations do not use every environment.
                ? new("workers", workers.Count == 0 ? DiagnosticStatus.Failed : DiagnosticStatus.Warning,
                    $"no worker serves {name}, so its runs stay queued", FormatJoinCommand(environment, policy))
                : new("workers", DiagnosticStatus.Failed, $"none of its workers ({FormatNames(serving)}) can take runs",
                    FindProblem(serving[0], policy)?.Fix ?? $"cavra worker show {serving[0].WorkerId}");
        return check with { Subject = name };
    }

    private static string FormatJoinCommand(TargetEnvironment environment, PolicyData policy)
    {
        var name = environment.ToWireName();
        var consent = environment != TargetEnvironment.Dev && WorkerPresetRules.IsConsentRequired(policy) ? " --policy team" : "";
        return $"cavra worker token {name}-1 --env {name}{consent} | sudo cavra worker join  # on the new worker's machine";
    }

    private static DiagnosticCheck? FindProblem(WorkerView worker, PolicyData policy)
    {
        var id = worker.WorkerId.Value;
        DiagnosticCheck Warn(string detail, string fix) => new("worker", DiagnosticStatus.Warning, detail, fix) { Subject = id };
        var service = new ServiceCommands(worker.Labels.GetValueOrDefault(WorkerSandboxRules.PlatformLabel), $"cavra-worker@{id}", id);
        string SetPolicy(string value) => service.Set($"CAVRA_WORKER__POLICY={value}", $"/etc/cavra/workers/{id}/worker.env");
        if (worker.State == WorkerState.Draining && WorkerFormat.FindMismatch(worker.Labels) is { } mismatch)
            return Warn($"gets no new work, because it {mismatch}", service.Upgrade);
        if (worker.State == WorkerState.Draining)
            return Warn($"is draining: {worker.Reason}", $"cavra worker undrain {id} --reason \"Back in service\"");
        if (!WorkerAcceptancePredictor.IsAvailable(worker))
            return Warn($"is {worker.State.ToWireName()}: {worker.Reason ?? "no heartbeat"}", service.Diagnose);
        if (WorkerPresetRules.FindProblem(worker, policy) is not null)
            return Warn("does not accept the team preset, so it takes no staging or prod runs", SetPolicy("team"));
        if (WorkerSandboxRules.DescribeCauses(worker) is { } problem)
        {
            var lacksOnlyCgroups = worker.Labels.ContainsKey(WorkerSandboxRules.ContainerLimitsLabel) && worker.Sandbox.Contains("prod-standard");
            return Warn(problem, lacksOnlyCgroups ? "cavra worker token NAME --env prod  # for a worker outside containers" : service.Diagnose);
        }

        return WorkerAcceptancePredictor.EnforcesPolicy(worker, policy)
            ? null
            : Warn("is not known to enforce the active policy, so it may refuse steps that the policy allows", SetPolicy("accepted"));
    }

    private static string FormatNames(List<WorkerView> workers) =>
        string.Join(", ", workers.Take(MaxListedWorkers).Select(w => w.WorkerId.Value))
        + (workers.Count > MaxListedWorkers ? FormattableString.Invariant($" and {workers.Count - MaxListedWorkers} more") : "");
}
