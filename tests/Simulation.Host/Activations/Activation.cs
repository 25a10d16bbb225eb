namespace Cavra.Actors.Simulation.Silos;

internal enum ActivationLife : byte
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
    private const int MostForwards = 4;

    private readonly GrainId _id;
    private ActivationLife _life;
    private bool _drainFirst;
    private DeactivationReason? _ending;
    private long _keepUntil;
    private HashSet<GrainTimer>? _timers;
    private TaskCompletionSource? _ended;
    private ActivationServices? _services;
    private GrainReference? _reference;

    internal Activation(VirtualSilo host, GrainClass grainClass, GrainId id) : base(host)
    {
        Class = grainClass;
        _id = id;
        LastUse = host.Time.GetTimestamp();
    }

    /// <summary>The activation whose code is running on the current thread.</summary>
    internal static Activation? Current => Request.Current?.Queue as Activation;

    internal GrainClass Class { get; }

    internal IGrainBase? Instance { get; private set; }

    internal override string Name => GrainId.ToString();

    public GrainId GrainId => _id;

    public object? GrainInstance => Instance;

    public GrainReference GrainReference => _reference ??= Host.References.Create(Class.PrimaryInterface, _id);

    public IServiceProvider ActivationServices => _services ??= new ActivationServices(this);

    public Task Deactivated
    {
        get
        {
            lock (Gate)
            {
                if (_life == ActivationLife.Ended || Killed)
                    return Task.CompletedTask;
                _ended ??= new TaskCompletionSource();
                return _ended.Task;
            }
        }
    }

    private protected override bool IsReentrant => Class.IsReentrant;

    private protected override bool IsOpen => !Killed && _life != ActivationLife.Ended;

    internal override Orleans.Serialization.Invocation.ITargetHolder TargetOf(GrainCall call) => this;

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
        lock (Gate)
        {
            if (!IsOpen)
                return;
            _drainFirst |= drainFirst && _ending is null;
            _ending ??= reason;
        }

        Nudge();
    }

    /// <summary>
    /// Starts deactivation if the activation has been idle for the collection age of its class. Returns whether deactivation started.
    /// </summary>
    internal bool TryCollect(long now)
    {
        lock (Gate)
        {
            if (
                _life != ActivationLife.Valid
                || _ending is not null
                || !IsQuiet
                || Class.CollectionAge(Host.Options.Collection) is not { } age
                || now < _keepUntil
                || Host.Time.GetElapsedTime(LastUse, now) < age
            )
                return false;
            _ending = new DeactivationReason(DeactivationReasonCode.ActivationIdle, $"Idle for {age}.");
        }

        Nudge();
        return true;
    }

    internal void DelayDeactivation(TimeSpan time)
    {
        lock (Gate)
        {
            _keepUntil = time == Timeout.InfiniteTimeSpan || time == TimeSpan.MaxValue ? long.MaxValue
                : time <= TimeSpan.Zero ? 0
                : Host.Time.GetTimestamp() + (long)(time.TotalSeconds * Host.Time.TimestampFrequency);
        }
    }

    internal GrainTimer AddTimer(Func<CancellationToken, Task> callback, GrainTimerCreationOptions options)
    {
        lock (Gate)
        {
            if (_life is ActivationLife.Deactivating or ActivationLife.Ended || Killed)
                throw new InvalidOperationException($"{Name} ends; it takes no new timer.");
            var timer = new GrainTimer(this, callback, options);
            (_timers ??= []).Add(timer);
            timer.Start();
            return timer;
        }
    }

    internal void RemoveTimer(GrainTimer timer)
    {
        lock (Gate)
            _timers?.Remove(timer);
    }

    private protected override bool MayBeginAny(Request request) =>
        _life == ActivationLife.Valid && (_ending is null || _drainFirst);

    private protected override bool HasLifecycleWork(int waiting) =>
        _life == ActivationLife.Created || (_life == ActivationLife.Valid && _ending is not null && (!_drainFirst || waiting == 0));

    private protected override Request? NextOfLifecycle(int waiting)
    {
        if (!HasLifecycleWork(waiting))
            return null;
        var begins = _life == ActivationLife.Created;
        _life = begins ? ActivationLife.Activating : ActivationLife.Deactivating;
        return new Lifecycle(this, begins);
    }
}
