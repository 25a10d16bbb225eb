using System.Runtime.CompilerServices;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Simulation;

/// <summary>The state shared by all parts of one simulation run: its clock, random streams, timeline and violations.</summary>
internal sealed class SimulationContext : IDisposable
{
    private const int MaxViolations = 20;
    private readonly List<string> _violations = [];
    private readonly Dictionary<string, SeededRandom> _randomStreams = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _faultCounts = new(StringComparer.Ordinal);
    private readonly List<(TimeSpan At, FaultOccurrence Strike)> _injectedFaults = [];
    private readonly int _seed;

    public SimulationContext(int seed, SimulationScope scope)
    {
        (_seed, Scope) = (seed, scope);
        Time = new ManualTimeProvider();
        Executor = new SeededTurnExecutor(seed, Time);
        SetupRandom = new SeededRandom(seed);
        Plan = FaultPlan.CreateRandom(SetupRandom, scope.Allowed);
        if (scope.Allowed.HasFlag(FaultKinds.Clock)) Plan = Plan with { ClockStep = GetRandom("clock").NextRate(0.5), Starved = GetRandom("starved").NextRate(0.5) };
        if (scope.Allowed.HasFlag(FaultKinds.Workers)) Plan = Plan with { WorkerStop = GetRandom("stops").NextRate(0.5) };
        if (scope.Allowed.HasFlag(FaultKinds.Config) && GetRandom("config").NextBool(0.25))
        {
            Plan = Plan with { Restrict = 0.3 };
            Configuration = new(this);
        }

        if (scope.Allowed.HasFlag(FaultKinds.Failover) && GetRandom("failovers").NextBool(0.15)) Plan = Plan with { Failover = 0.2 };
        if (scope.Allowed.HasFlag(FaultKinds.Overload) && GetRandom("overloads").NextBool(0.1)) Plan = Plan with { Overload = 0.1 };
        WallClock = new SimulatedWallClock(this);
        Timeline = new SimulationTimeline(Time, Time.Start);
        Model = new ReferenceModelAdapter(this);
        Secrets = new SimulatedSecrets(GetRandom("secrets"));
    }

    public ManualTimeProvider Time { get; }

    /// <summary>The server's wall clock, which may be wrong. <see cref="Time"/> is the true time.</summary>
    public SimulatedWallClock WallClock { get; }

    public SeededTurnExecutor Executor { get; }

    /// <summary>
    /// The random stream for values drawn once, before the run starts. Everything else uses its own stream (<see cref="GetRandom"/>), so that
    /// removing one part does not change the others.
    /// </summary>
    public SeededRandom SetupRandom { get; }

    public FaultPlan Plan { get; }

    /// <summary>The policy and inventory, or null if this run has none and every step keeps its planned decision.</summary>
    public SimulatedConfiguration? Configuration { get; }

    /// <summary>Whether this run's plans are prod changes under standing approvals.</summary>
    public bool HasGrants => _seed % 8 == 3 && Configuration is null;

    /// <summary>The standing approvals, or null if this run has none. Set by the cluster.</summary>
    public SimulatedGrantStore? Grants { get; set; }

    public SimulationScope Scope { get; }

    public SimulationTimeline Timeline { get; }

    /// <summary>Secrets that simulated processes occasionally print and that must always be masked.</summary>
    public SimulatedSecrets Secrets { get; }

    /// <summary>The reference model that all activity is checked against.</summary>
    public ReferenceModelAdapter Model { get; }

    public SituationCounts Situations { get; } = new();

    public ClusterGroundTruth GroundTruth { get; } = new();

    public IReadOnlyList<string> Violations => _violations;

    /// <summary>The faults injected so far, in order.</summary>
    public IReadOnlyList<(TimeSpan At, FaultOccurrence Strike)> InjectedFaults => _injectedFaults;

    /// <summary>When true, no more faults are injected and every session must finish.</summary>
    public bool FaultsStopped { get; set; }

    /// <summary>Set when the run has ended, which stops the background loops.</summary>
    public bool HasEnded { get; set; }

    /// <summary>The virtual time since the run started.</summary>
    public TimeSpan Elapsed => Time.GetUtcNow() - Time.Start;

    /// <summary>Returns the random stream with this name, such as that of a ticket, a worker or a kind of fault.</summary>
    public SeededRandom GetRandom(string streamName)
    {
        if (!_randomStreams.TryGetValue(streamName, out var random)) _randomStreams[streamName] = random = SeededRandom.ForStream(_seed, streamName);
        return random;
    }

    /// <summary>
    /// Returns whether to inject a fault now. The <see cref="Plan"/> property passed as the rate names the fault. Always false once faults
    /// have stopped. Each injection is numbered so that shrinking can omit it.
    /// </summary>
    public bool ShouldInjectFault(double rate, [CallerArgumentExpression(nameof(rate))] string fault = "") =>
        !FaultsStopped && ShouldInjectEvent(rate, fault);

    /// <summary>Like <see cref="ShouldInjectFault"/>, but for events that also occur after faults have stopped, such as a failing step.</summary>
    public bool ShouldInjectEvent(double rate, [CallerArgumentExpression(nameof(rate))] string fault = "")
    {
        var name = GetFaultName(fault);
        if (!GetRandom(name).NextBool(rate)) return false;
        var occurrence = new FaultOccurrence(name, _faultCounts[name] = _faultCounts.GetValueOrDefault(name) + 1);
        if (Scope.Only is { } only && !only.Contains(occurrence)) return false;
        _injectedFaults.Add((Elapsed, occurrence));
        return true;
    }

    /// <summary>Returns a random duration for a fault, scaled by the scope's stretch factor.</summary>
    public TimeSpan NextFaultDuration(double rate, double minSeconds, double maxSeconds, [CallerArgumentExpression(nameof(rate))] string fault = "")
    {
        var duration = GetRandom(GetFaultName(fault)).NextSeconds(minSeconds, maxSeconds);
        return Scope.Stretch >= 1 ? duration : TimeSpan.FromMilliseconds(Math.Max(1, Math.Round(duration.TotalMilliseconds * Scope.Stretch)));
    }

    public Task DelayAsync(TimeSpan duration) => Task.Delay(duration, Time);

    /// <summary>Starts an action outside the calling grain's turn, so that it survives a server crash.</summary>
    public void PostOutsideTurn(Action action) => Executor.Post(static state => ((Action)state!)(), action);

    /// <summary>
    /// An optional callback that returns a violation for a timeline entry. Tests use it to force a failure and check how failures are
    /// handled.
    /// </summary>
    public Func<string, string, string?>? ViolationInjector { get; init; }

    public void AddTimelineEntry(string source, string message)
    {
        Timeline.Add(source, message);
        if (ViolationInjector?.Invoke(source, message) is { } violation) ReportViolation("objection", violation);
    }

    public void RecordSituation(string situation) => Situations.Increment(situation);

    /// <summary>Records a violated rule. The run continues, and its first violation identifies the failure.</summary>
    public void ReportViolation(string rule, string description)
    {
        Timeline.Add("VIOLATION", $"{rule}: {description}");
        if (_violations.Count < MaxViolations) _violations.Add($"{rule}: {description}");
    }

    /// <summary>Invariant I7: no stored or sent text contains a secret.</summary>
    public void CheckForSecrets(string location, string? text)
    {
        if (text is not null && Secrets.LeakDetector.FindLeakedEncoding(text) is { } form) ReportViolation("I7", $"a secret ({form}) in {location}");
    }

    public void Dispose()
    {
        Timeline.Dispose();
        Secrets.Dispose();
    }

    /// <summary>Returns the last member name of an argument expression, which is used as the fault's name.</summary>
    private static string GetFaultName(string expression) => expression[(expression.LastIndexOf('.') + 1)..];
}
