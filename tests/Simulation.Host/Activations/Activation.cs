namespace Cavra.Actors.Simulation.Silos;

internal enum ActivationStage : byte
{
    Created,
    Activating,
    Valid,
    Deactivating,
    Ended,
}

/// <summary>An in-memory instance of a grain, with its mailbox and its lifecycle from the first call to deactivation.</summary>
internal sealed partial class Activation : TurnQueue, IGrainContext
{
    // A call that is forwarded to a new activation more often than this fails, because the grain deactivates itself on every activation.
    private const int MaxForwards = 4;

    private readonly GrainId _id;
    private ActivationStage _stage;
    private bool _drainFirst;
    private DeactivationReason? _deactivationReason;
    private long _keepAliveUntil;
    private HashSet<GrainTimer>? _timers;
    private TaskCompletionSource? _deactivated;
    private ActivationServiceProvider? _services;
    private GrainReference? _reference;

    internal Activation(VirtualSilo silo, GrainClassMetadata grainClass, GrainId id) : base(silo)
    {
        Class = grainClass;
        _id = id;
        LastUsedAt = silo.Time.GetTimestamp();
    }

    /// <summary>The activation whose code is running on the current thread.</summary>
    internal static Activation? Current => TurnRequest.Current?.Queue as Activation;

    internal GrainClassMetadata Class { get; }

    internal IGrainBase? Instance { get; private set; }

    internal override string Name => GrainId.ToString();

    public GrainId GrainId => _id;

    public object? GrainInstance => Instance;

    public GrainReference GrainReference => _reference ??= Silo.References.CreateReference(Class.PrimaryInterface, _id);

    public IServiceProvider ActivationServices => _services ??= new ActivationServiceProvider(this);

    public Task Deactivated
    {
        get
        {
            lock (QueueLock)
            {
                if (_stage == ActivationStage.Ended || IsKilled)
                    return Task.CompletedTask;
                _deactivated ??= new TaskCompletionSource();
                return _deactivated.Task;
            }
        }
    }

    private protected override bool IsReentrant => Class.IsReentrant;

    private protected override bool IsOpen => !IsKilled && _stage != ActivationStage.Ended;

    internal override Orleans.Serialization.Invocation.ITargetHolder GetCallTarget(GrainCall call) => this;

    public object? GetTarget() => Instance;

    public object? GetComponent(Type componentType) => null;

    // These members of the Orleans grain context are not supported because no grain uses them.
    public ActivationId ActivationId => throw new NotSupportedException();

    public GrainAddress Address => throw new NotSupportedException();

    public IGrainLifecycle ObservableLifecycle => throw new NotSupportedException();

    public IWorkItemScheduler Scheduler => throw new NotSupportedException();

    public void SetComponent<TComponent>(TComponent? value) where TComponent : class => throw new NotSupportedException();

    public void ReceiveMessage(object message) => throw new NotSupportedException();

    public void Activate(Dictionary<string, object>? requestContext, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    public void Rehydrate(IRehydrationContext context) => throw new NotSupportedException();

    public void Migrate(Dictionary<string, object>? requestContext, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    public bool Equals(IGrainContext? other) => ReferenceEquals(this, other);

    public void Deactivate(DeactivationReason deactivationReason, CancellationToken cancellationToken = default) =>
        Deactivate(deactivationReason, drainFirst: false);

    /// <summary>Requests deactivation.</summary>
    /// <param name="drainFirst">True to run the queued calls on this activation first; false to forward them to a new activation.</param>
    internal void Deactivate(DeactivationReason reason, bool drainFirst)
    {
        lock (QueueLock)
        {
            if (!IsOpen)
                return;
            _drainFirst |= drainFirst && _deactivationReason is null;
            _deactivationReason ??= reason;
        }

        EnsureScheduled();
    }

    /// <summary>
    /// Starts deactivation if the activation has been idle for the collection age of its class. Returns whether deactivation started.
    /// </summary>
    internal bool TryCollect(long now)
    {
        lock (QueueLock)
        {
            if (
                _stage != ActivationStage.Valid
                || _deactivationReason is not null
                || !IsIdle
                || Class.GetCollectionAge(Silo.Options.Collection) is not { } age
                || now < _keepAliveUntil
                || Silo.Time.GetElapsedTime(LastUsedAt, now) < age
            )
                return false;
            _deactivationReason = new DeactivationReason(DeactivationReasonCode.ActivationIdle, $"Idle for {age}.");
        }

        EnsureScheduled();
        return true;
    }

    internal void DelayDeactivation(TimeSpan delay)
    {
        lock (QueueLock)
        {
            _keepAliveUntil = delay == Timeout.InfiniteTimeSpan || delay == TimeSpan.MaxValue ? long.MaxValue
                : delay <= TimeSpan.Zero ? 0
                : Silo.Time.GetTimestamp() + (long)(delay.TotalSeconds * Silo.Time.TimestampFrequency);
        }
    }

    internal GrainTimer AddTimer(Func<CancellationToken, Task> callback, GrainTimerCreationOptions options)
    {
        lock (QueueLock)
        {
            if (_stage is ActivationStage.Deactivating or ActivationStage.Ended || IsKilled)
                throw new InvalidOperationException($"{Name} ends; it takes no new timer.");
            var timer = new GrainTimer(this, callback, options);
            (_timers ??= []).Add(timer);
            timer.Start();
            return timer;
        }
    }

    internal void RemoveTimer(GrainTimer timer)
    {
        lock (QueueLock)
            _timers?.Remove(timer);
    }

    private protected override bool CanStartRequests(TurnRequest request) =>
        _stage == ActivationStage.Valid && (_deactivationReason is null || _drainFirst);

    private protected override bool HasLifecycleWork(int waiting) =>
        _stage == ActivationStage.Created || (_stage == ActivationStage.Valid && _deactivationReason is not null && (!_drainFirst || waiting == 0));

    private protected override TurnRequest? CreateNextLifecycleRequest(int waiting)
    {
        if (!HasLifecycleWork(waiting))
            return null;
        var isActivation = _stage == ActivationStage.Created;
        _stage = isActivation ? ActivationStage.Activating : ActivationStage.Deactivating;
        return new LifecycleRequest(this, isActivation);
    }
}
