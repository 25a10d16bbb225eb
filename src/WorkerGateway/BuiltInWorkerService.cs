using Cavra.Actors.Application.Credentials;
using Cavra.Actors.Application.Hosts.Certificates;
using Cavra.Actors.Application.Undo;
using Cavra.Actors.Application.Workers;
using Cavra.Actors.Credentials.Vault;
using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.Workers;
using Cavra.Actors.Redaction;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Assignments;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.WorkerGateway;

/// <summary>
/// The server's built-in worker. It runs the sessions that start while <c>worker_orchestration.enabled</c> is off, with the same sandbox
/// and frames as any worker. If the machine cannot sandbox, the worker logs a warning and does not start; those sessions then wait, and
/// <c>why</c> explains the reason.
/// </summary>
internal sealed partial class BuiltInWorkerService(
    WorkerGrainClientFactory clients, CredentialLeaseService leases, LoginCertificateIssuer certifier,
    SessionFileTransferService files, SavedObjectService savedObjects,
    EmbeddedWorkerServerInfo serverInfo, WorkerTimingOptions timing, RedactionRules redaction,
    IConfiguration configuration,
    PolicyDataProvider policy, TimeProvider time, ILoggerFactory loggers) : BackgroundService
{
    /// <summary>
    /// The built-in worker's name, which no worker certificate may use. Each server in a cluster has its own built-in worker.
    /// </summary>
    private readonly string _name = serverInfo.Name == DataDirectory.DefaultServerName ? "in-process" : "in-process-" + serverInfo.Name;

    private const int MaxConcurrentSteps = 256;
    private readonly ILogger _logger = loggers.CreateLogger<BuiltInWorkerService>();

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            var server = new InProcessOrchestratorClient(
                EmbeddedWorkerKind.BuiltIn, clients.CreateForInProcessEngine(_name), leases, certifier, files, savedObjects, timing,
                redaction, time, _logger);
            await using var worker = await WorkerRuntime.StartAsync(
                BuildWorkerOptions(),
                server,
                new WorkerStepPolicyEvaluator(policy),
                time,
                loggers
            );
            LogWorkerStarted(string.Join(',', worker.Profiles));
            await worker.Completion.WaitAsync(stoppingToken);
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The server is stopping. Running steps are killed, and the next start reports their outcome as unknown.
        }
        catch (Exception e) when (e is WorkerStartupException or OrchestratorClientException)
        {
            LogWorkerNotStarted(e.Message);
        }
    }

    // Missing Vault credentials are not fatal, because only the standalone workers may have them. In that case only the built-in worker's
    // steps cannot use Vault.
    private VaultOptions? ReadVaultOptions()
    {
        try
        {
            return VaultOptions.FromSettings(name => configuration["VAULT:" + name]);
        }
        catch (VaultSettingException e)
        {
            LogVaultUnavailable(e.Message);
            return null;
        }
    }

    private WorkerAgentOptions BuildWorkerOptions() =>
        new()
        {
            Name = _name,
            DataFolder = Path.Combine(serverInfo.Data.GetWorkerDirectory(_name), "data"),
            Capabilities = ["shell", "postgres", "openssl", WorkerPresetRules.Capability],
            Environments = [TargetEnvironment.Dev, TargetEnvironment.Staging, TargetEnvironment.Prod],
            MaxConcurrency = MaxConcurrentSteps,
            Redaction = redaction,
            MacAssumed = configuration["SANDBOX:MAC"] == "available",
            Vault = ReadVaultOptions(),
            StepUserId = int.TryParse(configuration["SANDBOX:UID"], NumberStyles.None, CultureInfo.InvariantCulture, out var user)
                ? user
                : WorkerAgentOptions.Default.StepUserId,
            FolderCacheBytes = long.TryParse(configuration["WORKER:FOLDER_CACHE"], NumberStyles.None, CultureInfo.InvariantCulture, out var bytes)
                ? bytes
                : WorkerAgentOptions.Default.FolderCacheBytes,
            NetworkAllow = configuration["SANDBOX:NETWORK_ALLOW"] ?? "",
            PrivatePaths =
            [
                .. serverInfo.Data.PrivatePaths,
                .. serverInfo.SecretFiles,
                .. VaultOptions.ListSecretFiles(name => configuration["VAULT:" + name], Environment.GetEnvironmentVariable).Select(Path.GetFullPath),
            ],
            UseNoopExecutor = serverInfo.IsDevelopment && bool.TryParse(configuration["BENCH_NOOP_EXECUTOR"], out var noop) && noop,
        };
}
