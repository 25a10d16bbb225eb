using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cavra.Actors.Simulation.Silos;

internal enum HostStage
{
    Created,
    Running,
    Draining,
    Stopped,
    Crashed,
}

/// <summary>
/// Hosts grains in the current process. Register it with <see cref="VirtualSiloServices.AddVirtualSilo"/>. Other code uses it as
/// <see cref="IGrainFactory"/> or <see cref="IClusterClient"/>.
/// </summary>
public sealed partial class VirtualSilo : IClusterClient, IAsyncDisposable
{
    private readonly ConcurrentDictionary<Type, GrainClass> _classes = new();
    private readonly GrainCatalog _catalog;
    private volatile HostStage _stage;
    private ITimer? _collector;

    /// <summary>Called by the dependency injection container.</summary>
    public VirtualSilo(IServiceProvider services, VirtualSiloOptions options)
    {
        options.Validate();
        ServiceProvider = services;
        Options = options;
        Time = services.GetService<TimeProvider>() ?? TimeProvider.System;
        Executor = services.GetService<ITurnExecutor>() ?? new ThreadPoolTurnExecutor();
        Log = new HostLog(services.GetService<ILogger<VirtualSilo>>() ?? NullLogger<VirtualSilo>.Instance);
        Lifetimes = services.GetRequiredService<ServiceLifetimes>();
        Timeouts = new CallTimeouts(Time, options.CallTimeout);
        Directory = new GrainDirectory(this);
        Observers = new ObserverRegistry(this);
        References = new References(this);
        Runtime = new SiloRuntime(this);
        Reminders = new ReminderService(this, services.GetService<IReminderStore>());
        _catalog = new GrainCatalog(options);
    }

    /// <inheritdoc />
    public IServiceProvider ServiceProvider { get; }

    /// <summary>The number of activations in memory.</summary>
    public int ActivationCount => Directory.Count;

    internal VirtualSiloOptions Options { get; }

    internal TimeProvider Time { get; }

    internal ITurnExecutor Executor { get; }

    internal HostLog Log { get; }

    internal ServiceLifetimes Lifetimes { get; }

    internal CallTimeouts Timeouts { get; }

    internal GrainDirectory Directory { get; }

    internal ObserverRegistry Observers { get; }

    internal References References { get; }

    internal SiloRuntime Runtime { get; }

    internal ReminderService Reminders { get; }

    internal HostStage Stage => _stage;

    /// <summary>
    /// Returns the exception that rejects the call, or null if the silo accepts the call. While the silo drains, it accepts only calls from
    /// grains.
    /// </summary>
    internal Exception? Refusal(GrainCall call) => _stage switch
    {
        HostStage.Running => null,
        HostStage.Draining when Request.Current is not null => null,
        HostStage.Created => new GrainHostUnavailableException($"{call.Describe()}: the grain host has not started."),
        HostStage.Draining => new GrainHostUnavailableException($"{call.Describe()}: the grain host stops and takes no new calls."),
        _ => new GrainHostUnavailableException($"{call.Describe()}: the grain host has stopped."),
    };

    internal bool Hosts(GrainId id) => _catalog.TryFind(id, out _);

    internal void Dispatch(GrainCall call)
    {
        call.Caller = call.IsOneWay ? null : Request.Current;
        call.SentAt = Time.GetTimestamp();
        if (Refusal(call) is { } refusal)
        {
            call.Fail(refusal);
            return;
        }

        if (ObserverRegistry.Is(call.Target))
        {
            if (Observers.Find(call.Target)?.TryAccept(call) != true)
                call.Fail(new GrainHostUnavailableException($"{call.Describe()}: the observer was deleted or collected."));
            return;
        }

        var grainClass = _catalog.ClassOf(call.Target);
        while (!Directory.Locate(grainClass, call.Target).TryAccept(call))
        {
        }
    }
}
