using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.WorkerAgent.Connectors;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;

namespace Cavra.Actors.WorkerAgent.Execution.Commands;

/// <summary>Combines a step and its connector's launch into the request for a sandbox.</summary>
/// <param name="label">Identifies this worker's sandboxes on the machine.</param>
internal sealed class SandboxRequestFactory(string label)
{
    internal SandboxRequest CreateRequest(StepExecution step, ConnectorLaunch launch, ResolvedNetworkTargets network)
    {
        var request = CreateBaseRequest(step, launch, network);
        if (!launch.UsesWorkerExecutable)
            return request;
        var (argv, tools) = WorkerExecutable.BuildSandboxCommand([ConnectorProgram.ModeArgument, step.Planned!.Connector!, .. launch.Argv]);
        var seconds = ((long)Math.Ceiling(step.Timeout.TotalSeconds)).ToString(CultureInfo.InvariantCulture);
        return request with
        {
            Argv = argv,
            ReadOnlyMounts = [.. request.ReadOnlyMounts, .. tools],
            Environment = step.Environment.SetItems(WorkerExecutable.EnvironmentVariables).SetItem(RemoteClientConnector.TimeoutVariable, seconds),
            HasInput = true,
        };
    }

    /// <summary>Piped input is encrypted on disk, so <see cref="Piping.PipedInputFeeder"/> adds it instead.</summary>
    private static ImmutableArray<ReadOnlyMount> ListFileMounts(StepExecution step) =>
        [.. step.Files.Where(file => !file.Input.IsPiped).Select(file => new ReadOnlyMount(file.SourcePath, file.Input.Path))];

    private SandboxRequest CreateBaseRequest(StepExecution step, ConnectorLaunch launch, ResolvedNetworkTargets network) =>
        new()
        {
            // The local client of a remote command is not the step's own program, and it needs network access, which the `prod-critical`
            // profile denies.
            Profile = launch.Marks is null
                ? step.Profile
                : SandboxProfile.FindByName(step.Profile.AllowsNetwork ? step.Profile.Name : "prod-standard")!,
            Argv = launch.Argv,
            WorkFolder = step.WorkFolder,
            // For a remote command, the step's working directory refers to the remote host.
            Cwd = launch.Marks is null ? launch.StartDirectory ?? step.Cwd : "/work",
            Writable = step.Writable,
            ReadOnlyPaths = step.ReadOnlyPaths,
            Network = network.Pinned,
            Environment = step.Environment,
            SecretEnvironment = launch.Marks is null ? step.SecretEnvironment : [],
            Credentials = launch.Connection is { } connection
                ? [.. step.Credentials.Where(file => connection.KeyCredentialIds.Contains(file.Id, StringComparer.Ordinal))]
                : step.Credentials,
            HoldsConnection = launch.Connection is not null,
            BackgroundProgram = launch.BackgroundProgram,
            Label = label,
            View = launch.View,
            ReadOnlyMounts = launch.Marks is null ? ListFileMounts(step) : [],
            Files = launch.Files,
            Services = launch.Services,
            HasInput = launch.InputScript is not null && launch.Connection is null,
        };
}
