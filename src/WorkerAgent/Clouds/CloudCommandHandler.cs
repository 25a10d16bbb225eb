using System.Net;
using Cavra.Actors.Clouds;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.WorkerAgent.Assignments;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;

namespace Cavra.Actors.WorkerAgent.Clouds;

/// <summary>Runs a command with a cloud's variables, endpoints and login. A cloud has no automatic preview or undo.</summary>
internal sealed class CloudCommandHandler(StepCommandRunner commands, NetworkTargetResolver resolver, CloudLoginProvider logins) : IChangeHandler
{
    /// <summary>Each command has its own, so it never loads aliases, plugins or credential helpers that an earlier step left in its home.</summary>
    private const string Home = "/tmp";

    private const string PlanArguments = "TF_CLI_ARGS_plan";

    public bool CanHandle(StepExecution step) => PlannedCloud.From(step.Planned?.Target) is not null;

    public Task<StepExecutionResult> PreviewAsync(CommandInvocation invocation, CancellationToken cancellationToken) => throw CreateUnsupported();

    public Task<StepExecutionResult> RestoreAsync(CommandInvocation invocation, CancellationToken cancellationToken) => throw CreateUnsupported();

    public async Task<StepExecutionResult> ApplyAsync(CommandInvocation invocation, CancellationToken cancellationToken)
    {
        var planned = invocation.Step.Planned!;
        var cloud = PlannedCloud.From(planned.Target)!;
        if (planned.Login == TargetLogins.Check)
            VerifyPrograms(cloud);

        var networks = cloud.PrivateNetworks.Select(text => IPNetwork.Parse(text));
        var proxy = cloud.Patterns.Any() ? new PatternProxy(ListEndpoints(invocation.Step, cloud), new([.. networks]), resolver) : null;
        var login = await logins.LogInAsync(invocation.Step, cloud, cancellationToken);
        var step = Confine(login.Step, cloud);
        var isIsolated = planned.IsProvenReadOnly && planned.Login != TargetLogins.None;
        invocation = invocation with
        {
            Step = isIsolated ? UseEmptyWorkFolder(step) : step,
            ConfigureSandbox = request => request with
            {
                IsWorkFolderReadOnly = isIsolated,
                Network = proxy is null ? request.Network : request.Network.Add(proxy.CreateTarget()),
            },
        };
        if (login.Notice is { } notice)
            await invocation.Pump.WriteStatusAsync(notice + "\n");

        var result = await commands.RunAsync(invocation, cancellationToken);
        foreach (var refusal in result.Outcome == StepOutcome.Succeeded ? [] : ListRefusals(proxy, step, cloud))
            await invocation.Pump.WriteStatusAsync($"network: {step.Redactor.MaskText(refusal)}\n");
        return result;
    }

    /// <summary>The worker does not see a connection that bypasses the proxy, but it knows where the cloud's URL leads.</summary>
    private static IEnumerable<string> ListRefusals(PatternProxy? proxy, StepExecution step, PlannedCloud cloud)
    {
        var refusals = proxy?.Refusals ?? [];
        if (step.Planned!.Login == TargetLogins.None
            || !Uri.TryCreate(step.Environment.GetValueOrDefault("AWS_ENDPOINT_URL"), UriKind.Absolute, out var url) || url.Port < 0)
            return refusals;
        return PatternProxy.FindUnlistedError(ListEndpoints(step, cloud), url.Host, url.Port) is { } error ? refusals.Union([error]) : refusals;
    }

    private static StepStartException CreateUnsupported() => new(StepReason.SandboxError, "a cloud has no automatic preview or undo");

    private static void VerifyPrograms(PlannedCloud cloud)
    {
        var missing = cloud.Programs.Where(program => !IsVisibleToSteps(program)).ToList();
        if (missing.Count > 0)
            throw new StepStartException(
                StepReason.SandboxError, $"this worker lacks {string.Join(", ", missing)}. Install each program under /usr, which is all that steps see");
    }

    private static bool IsVisibleToSteps(string program) => BubblewrapArgumentBuilder.DefaultSearchPath.Split(':')
        .Select(folder => new FileInfo(Path.Combine(folder, program)))
        .Where(file => file.Exists)
        .Any(file => file.ResolveLinkTarget(returnFinalTarget: true) is not { } target || target.FullName.StartsWith("/usr/", StringComparison.Ordinal));

    private static ImmutableArray<string> ListEndpoints(StepExecution step, PlannedCloud cloud) =>
        [.. step.Network.RemoveAll(EndpointPattern.IsPattern), .. cloud.Patterns];

    private static StepExecution Confine(StepExecution step, PlannedCloud cloud)
    {
        var exact = step.Network.RemoveAll(EndpointPattern.IsPattern);
        var environment = step.Environment.SetItems(ListProviderDefaults(cloud)).SetItems(cloud.Variables).SetItem("HOME", Home);

        // The read login cannot lock a Terraform state.
        if (step.Planned!.Login == TargetLogins.Read)
            environment = environment.SetItem(PlanArguments, $"-lock=false {environment.GetValueOrDefault(PlanArguments)}".TrimEnd());
        if (cloud.Patterns.Any())
        {
            var direct = PatternProxy.FormatDirectHosts(ListEndpoints(step, cloud));
            environment = environment.SetItems(
                [new("HTTPS_PROXY", PatternProxy.Url), new("https_proxy", PatternProxy.Url), new("NO_PROXY", direct), new("no_proxy", direct)]);
        }

        var limits = cloud.MemoryGib is { } gib ? step.Profile.Limits with { MemoryBytes = (long)gib << 30 } : step.Profile.Limits;
        return step with { Network = exact, Environment = environment, Profile = step.Profile with { Limits = limits } };
    }

    private static IEnumerable<KeyValuePair<string, string>> ListProviderDefaults(PlannedCloud cloud)
    {
        if (cloud.Provider == CloudProviders.Aws)
        {
            yield return new("AWS_PAGER", "");
            yield return new("AWS_EC2_METADATA_DISABLED", "true");

            // Version 1 of the AWS CLI reads only this name.
            foreach (var region in cloud.Variables.Where(variable => variable.Key == "AWS_REGION"))
                yield return new("AWS_DEFAULT_REGION", region.Value);
        }
        else if (cloud.Provider == CloudProviders.Google)
        {
            yield return new("CLOUDSDK_CORE_CHECK_GCE_METADATA", "false");
            yield return new("CLOUDSDK_CORE_DISABLE_USAGE_REPORTING", "true");
            yield return new("CLOUDSDK_COMPONENT_MANAGER_DISABLE_UPDATE_CHECK", "true");
        }
    }

    /// <summary>A read that nobody approves must not find the files that earlier steps have left.</summary>
    private static StepExecution UseEmptyWorkFolder(StepExecution step)
    {
        WorkFolderManager.CreateFolder(step.FilesFolder!);
        return step with { WorkFolder = Path.Combine(step.FilesFolder!, WorkFolderManager.EmptyWorkFolderName), Cwd = "/work" };
    }
}
