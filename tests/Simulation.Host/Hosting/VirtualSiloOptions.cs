using System.Reflection;

namespace Cavra.Actors.Simulation.Silos;

/// <summary>Configures the limits and grain classes of a virtual silo.</summary>
public sealed class VirtualSiloOptions
{
    private static readonly TimeSpan MaxCallTimeout = TimeSpan.FromDays(365);
    private readonly HashSet<Type> _types = [];

    /// <summary>
    /// The maximum number of calls queued for one activation. Further calls fail with <see cref="GrainOverloadedException"/>. Defaults to
    /// 10,000 and must be at least 1.
    /// </summary>
    public int MaxMailboxSize { get; set; } = 10_000;

    /// <summary>
    /// How long a caller waits for a response before it gets a <see cref="TimeoutException"/>. Defaults to 30 seconds. Must be positive and
    /// at most 365 days.
    /// </summary>
    public TimeSpan CallTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The number of turns that an activation runs before it yields to other activations. Defaults to 64 and must be between 1 and 10,000.
    /// </summary>
    public int TurnsPerQuantum { get; set; } = 64;

    /// <summary>How long a stop waits in total for running and queued calls and then for deactivations. Defaults to 30 seconds.</summary>
    public TimeSpan ShutdownTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>The settings for idle collection, and the activation and deactivation timeouts.</summary>
    public ActivationLifetimeOptions Collection { get; } = new();

    /// <summary>The minimum period of a reminder. The first tick may be due sooner. Defaults to one minute, as in Orleans.</summary>
    public TimeSpan MinimumReminderPeriod { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// How often the reminder store is polled. Each poll loads the reminders that are due within two intervals. Defaults to one minute.
    /// </summary>
    public TimeSpan ReminderPollInterval { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The maximum number of reminders loaded in one poll. The remaining reminders are loaded after these have fired. Defaults to 10,000.
    /// </summary>
    public int MaxReminderBatchSize { get; set; } = 10_000;

    /// <summary>Registers every grain class in the assembly.</summary>
    public VirtualSiloOptions AddGrains(Assembly assembly)
    {
        _types.UnionWith(GrainCatalog.FindGrainClasses(assembly));
        return this;
    }

    public VirtualSiloOptions AddGrain<TGrain>() where TGrain : class, IGrainBase
    {
        _types.Add(typeof(TGrain));
        return this;
    }

    internal IEnumerable<Type> GetGrainTypes() => _types;

    /// <summary>Throws at startup if a limit is out of range.</summary>
    internal void Validate()
    {
        ThrowIfInvalid(MaxMailboxSize >= 1, nameof(MaxMailboxSize), "at least 1");
        ThrowIfInvalid(CallTimeout > TimeSpan.Zero && CallTimeout <= MaxCallTimeout, nameof(CallTimeout), "more than zero, at most 365 days");
        ThrowIfInvalid(TurnsPerQuantum is >= 1 and <= 10_000, nameof(TurnsPerQuantum), "1 to 10,000");
        ThrowIfInvalid(ShutdownTimeout >= TimeSpan.Zero, nameof(ShutdownTimeout), "not negative");
        ThrowIfInvalid(ReminderPollInterval > TimeSpan.Zero, nameof(ReminderPollInterval), "more than zero");
        ThrowIfInvalid(MaxReminderBatchSize >= 1, nameof(MaxReminderBatchSize), "at least 1");
        ThrowIfInvalid(Collection.CollectionQuantum > TimeSpan.Zero, nameof(Collection.CollectionQuantum), "more than zero");
    }

    private static void ThrowIfInvalid(bool isValid, string name, string range)
    {
        if (!isValid)
            throw new InvalidOperationException($"{nameof(VirtualSiloOptions)}.{name} must be {range}.");
    }
}

/// <summary>Configures idle collection, and the activation and deactivation timeouts.</summary>
public class ActivationLifetimeOptions
{
    /// <summary>How often the silo checks for idle activations. Defaults to one minute.</summary>
    public TimeSpan CollectionQuantum { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>How long an activation must go without calls before it is collected. Defaults to 15 minutes.</summary>
    public TimeSpan CollectionAge { get; set; } = TimeSpan.FromMinutes(15);

    /// <summary>Overrides of the collection age, keyed by full class name.</summary>
    public Dictionary<string, TimeSpan> ClassSpecificCollectionAge { get; set; } = new(StringComparer.Ordinal);

    /// <summary>The timeout for activating a grain. Defaults to 30 seconds.</summary>
    public TimeSpan ActivationTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>The timeout for deactivating a grain, after which the activation is abandoned. Defaults to 30 seconds.</summary>
    public TimeSpan DeactivationTimeout { get; set; } = TimeSpan.FromSeconds(30);
}
