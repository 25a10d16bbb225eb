using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cavra.Actors.Simulation.Silos;

internal enum VirtualSiloStage
{
    Created,
    Running,
    Draining,
    Stopped,
    Crashed,
}

/// <summary>
/// Hosts grains in the current process. Register it with <see cref="VirtualSiloServiceExtensions.AddVirtualSilo"/>. Other code uses it as
/// <see cref="IGrainFactory"/> or <see cref="IClusterClient"/>.
/// </summary>
public sealed partial class VirtualSilo : IClusterClient, IAsyncDisposable
{
    private readonly ConcurrentDictionary<Type, GrainClassMetadata> _classes = new();
    private readonly GrainCatalog _catalog;
    private volatile VirtualSiloStage _stage;
    private ITimer? _collectionTimer;

    /// <summary>Called by the dependency injection container.</summary>
    public VirtualSilo(IServiceProvider services, VirtualSiloOptions options)
    {
        options.Validate();
        ServiceProvider = services;
        Options = options;
        Time = services.GetService<TimeProvider>() ?? TimeProvider.System;
        Executor = services.GetService<ITurnExecutor>() ?? new ThreadPoolTurnExecutor();
        Log = new VirtualSiloLog(services.GetService<ILogger<VirtualSilo>>() ?? NullLogger<VirtualSilo>.Instance);
        Lifetimes = services.GetRequiredService<ServiceLifetimeLookup>();
        Timeouts = new CallTimeoutMonitor(Time, options.CallTimeout);
        Directory = new GrainDirectory(this);
        Observers = new ObserverRegistry(this);
        References = new VirtualGrainReferenceRuntime(this);
        Runtime = new VirtualGrainRuntime(this);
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

    internal VirtualSiloLog Log { get; }

    internal ServiceLifetimeLookup Lifetimes { get; }

    internal CallTimeoutMonitor Timeouts { get; }

    internal GrainDirectory Directory { get; }

    internal ObserverRegistry Observers { get; }

    internal VirtualGrainReferenceRuntime References { get; }

    internal VirtualGrainRuntime Runtime { get; }

    internal ReminderService Reminders { get; }

    internal VirtualSiloStage Stage => _stage;

    /// <summary>
    /// Returns the exception that rejects the call, or null if the silo accepts the call. While the silo drains, it accepts only calls from
    /// grains.
    /// </summary>
    internal Exception? GetCallRejection(GrainCall call) => _stage switch
    {
        VirtualSiloStage.Running => null,
        VirtualSiloStage.Draining when TurnRequest.Current is not null => null,
        VirtualSiloStage.Created => new GrainHostUnavailableException($"{call.Describe()}: the grain host has not started."),
        VirtualSiloStage.Draining => new GrainHostUnavailableException($"{call.Describe()}: the grain host stops and takes no new calls."),
        _ => new GrainHostUnavailableException($"{call.Describe()}: the grain host has stopped."),
    };

    internal bool HasGrainClass(GrainId id) => _catalog.TryGetGrainClass(id, out _);

    internal void DispatchCall(GrainCall call)
    {
        call.Caller = call.IsOneWay ? null : TurnRequest.Current;
        call.SentAt = Time.GetTimestamp();
        if (GetCallRejection(call) is { } rejection)
        {
            call.Fail(rejection);
            return;
        }

        if (ObserverRegistry.IsObserverId(call.Target))
        {
            if (Observers.FindQueue(call.Target)?.TryAcceptRequest(call) != true)
                call.Fail(new GrainHostUnavailableException($"{call.Describe()}: the observer was deleted or collected."));
            return;
        }

        var grainClass = _catalog.GetGrainClass(call.Target);
        while (!Directory.GetOrCreateActivation(grainClass, call.Target).TryAcceptRequest(call))
        {
        }
    }
}
