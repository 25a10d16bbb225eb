using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Silo;
using Cavra.Actors.Silo.Lifetime;
using Cavra.Actors.Workers;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// Measures managed memory per idle activated session (queued, with no worker available) and per registered worker. It creates 10,000 of
/// each in an in-process silo.
/// </summary>
internal sealed class MemoryUsageScenario : IScenario
{
    private const int InstanceCount = 10_000;
    private static readonly TenantId Tenant = new("demo");
    private static readonly Actor Operator = new() { Subject = "operator", Tenant = Tenant, Roles = ["operator", "admin"] };

    public string Name => "memory";

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        var folder = Directory.CreateTempSubdirectory("cavra-bench-").FullName;
        File.SetUnixFileMode(folder, File.GetUnixFileMode(folder) | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute);
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddSingleton(TimeProvider.System);
        var configuration = new ConfigurationBuilder().Build();
        var storage = CavraSiloExtensions.OpenStorage(configuration, folder, "bench", TimeProvider.System, NullLoggerFactory.Instance);
        builder.Services.AddCavraSilo(configuration, folder, storage);
        using (var host = builder.Build())
        {
            await host.StartAsync(cancellationToken);
            host.Services.GetRequiredService<ServerListeningSignal>().MarkListening();
            var grains = host.Services.GetRequiredService<IGrainFactory>();
            var catalog = grains.GetGrain<IRunbookCatalog>(Tenant.Value);
            await catalog.SaveRunbookAsync(new PutRunbook(Operator, "rb-bench-noop", BenchInstallation.NoopRunbook, "application/yaml", null, null));
            var plan = (
                await catalog.PlanSessionAsync(
                    new PlanRequest
                    {
                        Actor = Operator,
                        TicketId = "X",
                        RunbookId = "rb-bench-noop",
                        EnvironmentProfile = EnvironmentProfile.DevFlex,
                    },
                    CancellationToken.None
                )
            ).Plan!;
            var ids = host.Services.GetRequiredService<ISessionIdGenerator>();
            await CreateSessionsAsync(grains, ids, plan, 0, 200);
            var before = GC.GetTotalMemory(forceFullCollection: true);
            await CreateSessionsAsync(grains, ids, plan, 200, InstanceCount);
            var perSession = (GC.GetTotalMemory(forceFullCollection: true) - before) / (double)InstanceCount;
            context.AddMeasurement(Name, $"per idle activated session, {InstanceCount} of them", perSession / 1024, "KiB", "< 8", perSession < 8 * 1024);

            before = GC.GetTotalMemory(forceFullCollection: true);
            await RegisterWorkersAsync(grains, cancellationToken);
            var perWorker = (GC.GetTotalMemory(forceFullCollection: true) - before) / (double)InstanceCount;
            context.AddMeasurement(Name, $"per registered worker, {InstanceCount} of them", perWorker / 1024, "KiB");
            await host.StopAsync(CancellationToken.None);
        }

        Directory.Delete(folder, recursive: true);
    }

    private static Task RegisterWorkersAsync(IGrainFactory grains, CancellationToken cancellationToken) =>
        Parallel.ForAsync(
            0,
            InstanceCount,
            new ParallelOptions { MaxDegreeOfParallelism = 8, CancellationToken = cancellationToken },
            async (n, _) =>
                await grains
                    .GetGrain<IAgentWorker>($"bench-{n}")
                    .RegisterWorkerAsync(
                        new AgentRegistration
                        {
                            // Use a different environment than the sessions so that none is dispatched.
                            Capabilities = ["shell"],
                            NetworkSegment = "local",
                            Environments = [TargetEnvironment.Prod],
                            CertificateKey = $"key-{n}",
                            Sandbox = [],
                        }
                    )
        );

    private static Task CreateSessionsAsync(IGrainFactory grains, ISessionIdGenerator ids, SessionPlan plan, int firstIndex, int count) =>
        Parallel.ForAsync(firstIndex, firstIndex + count, new ParallelOptions { MaxDegreeOfParallelism = 64 }, async (n, cancellation) =>
        {
            var id = await ids.GetNextIdAsync(cancellation);
            var reply = await grains
                .GetGrain<IExecutionSession>(id.Value)
                .ExecuteCommandAsync(
                    new CreateSession
                    {
                        Actor = Operator,
                        TicketId = $"MEM-{n}",
                        Plan = plan,
                    }
                );
            if (reply.Refusal is { } refusal)
                throw new InvalidOperationException($"session {id}: {refusal.Code} {refusal.Detail}");
        });
}
