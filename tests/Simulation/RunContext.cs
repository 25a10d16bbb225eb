using System.Runtime.CompilerServices;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Simulation;

/// <summary>The state shared by all parts of one simulation run: its clock, random streams, timeline and violations.</summary>
internal sealed class RunContext : IDisposable
{
    private const int MostViolations = 20;
    private readonly List<string> _violations = [];
    private readonly Dictionary<string, Dice> _dice = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _counted = new(StringComparer.Ordinal);
    private readonly List<(TimeSpan At, Strike Strike)> _struck = [];
    private readonly int _seed;

    public RunContext(int seed, RunScope scope)
    {
        (_seed, Scope) = (seed, scope);
        Time = new ManualTimeProvider();
        Executor = new SeededTurnExecutor(seed, Time);
        Dice = new Dice(seed);
        Plan = FaultPlan.Draw(Dice, scope.Allowed);
        if (scope.Allowed.HasFlag(Faults.Clock)) Plan = Plan with { ClockStep = DiceOf("clock").Rate(0.5), Starved = DiceOf("starved").Rate(0.5) };
        if (scope.Allowed.HasFlag(Faults.Workers)) Plan = Plan with { WorkerStop = DiceOf("stops").Rate(0.5) };
        Wall = new MachineClock(this);
        Timeline = new Timeline(Time, Time.Start);
        Model = new ModelFeed(this);
        Secrets = new PlantedSecrets(DiceOf("secrets"));
    }

    public ManualTimeProvider Time { get; }

    /// <summary>The server's wall clock, which may be wrong. <see cref="Time"/> is the true time.</summary>
    public MachineClock Wall { get; }

    public SeededTurnExecutor Executor { get; }

    /// <summary>
    /// The random stream for values drawn once, before the run starts. Everything else uses its own stream (<see cref="DiceOf"/>), so that
    /// removing one part does not change the others.
    /// </summary>
    public Dice Dice { get; }

    public FaultPlan Plan { get; }

    public RunScope Scope { get; }

    public Timeline Timeline { get; }

    /// <summary>Secrets that simulated processes occasionally print and that must always be masked.</summary>
    public PlantedSecrets Secrets { get; }

    /// <summary>The reference model that all activity is checked against.</summary>
    public ModelFeed Model { get; }

    public SituationCounts Situations { get; } = new();

    public ClusterSight Sight { get; } = new();

    public IReadOnlyList<string> Violations => _violations;

    /// <summary>The faults injected so far, in order.</summary>
    public IReadOnlyList<(TimeSpan At, Strike Strike)> Struck => _struck;

    /// <summary>When true, no more faults are injected and every session must finish.</summary>
    public bool Calm { get; set; }

    /// <summary>Set when the run has ended, which stops the background loops.</summary>
    public bool Over { get; set; }

    /// <summary>The virtual time since the run started.</summary>
    public TimeSpan Age => Time.GetUtcNow() - Time.Start;

    /// <summary>Returns the random stream with this name, such as that of a ticket, a worker or a kind of fault.</summary>
    public Dice DiceOf(string concern)
    {
        if (!_dice.TryGetValue(concern, out var dice)) _dice[concern] = dice = Dice.Of(_seed, concern);
        return dice;
    }

    /// <summary>
    /// Returns whether to inject a fault now. The <see cref="Plan"/> property passed as the rate names the fault. Always false once faults
    /// have stopped. Each injection is numbered so that shrinking can omit it.
    /// </summary>
    public bool Strikes(double rate, [CallerArgumentExpression(nameof(rate))] string fault = "") => !Calm && Happens(rate, fault);

    /// <summary>Like <see cref="Strikes"/>, but for events that also occur after faults have stopped, such as a failing step.</summary>
    public bool Happens(double rate, [CallerArgumentExpression(nameof(rate))] string fault = "")
    {
        var name = NameOf(fault);
        if (!DiceOf(name).Chance(rate)) return false;
        var strike = new Strike(name, _counted[name] = _counted.GetValueOrDefault(name) + 1);
        if (Scope.Only is { } only && !only.Contains(strike)) return false;
        _struck.Add((Age, strike));
        return true;
    }

    /// <summary>Returns a random duration for a fault, scaled by the scope's stretch factor.</summary>
    public TimeSpan Lasts(double rate, double least, double most, [CallerArgumentExpression(nameof(rate))] string fault = "")
    {
        var drawn = DiceOf(NameOf(fault)).Seconds(least, most);
        return Scope.Stretch >= 1 ? drawn : TimeSpan.FromMilliseconds(Math.Max(1, Math.Round(drawn.TotalMilliseconds * Scope.Stretch)));
    }

    public Task Pause(TimeSpan span) => Task.Delay(span, Time);

    /// <summary>Starts an action outside the calling grain's turn, so that it survives a server crash.</summary>
    public void Outside(Action begin) => Executor.Post(static state => ((Action)state!)(), begin);

    /// <summary>
    /// An optional callback that returns a violation for a timeline entry. Tests use it to force a failure and check how failures are
    /// handled.
    /// </summary>
    public Func<string, string, string?>? Objector { get; init; }

    public void Note(string who, string what)
    {
        Timeline.Add(who, what);
        if (Objector?.Invoke(who, what) is { } objection) Violated("objection", objection);
    }

    public void Reach(string situation) => Situations.Reach(situation);

    /// <summary>Records a violated rule. The run continues, and its first violation identifies the failure.</summary>
    public void Violated(string rule, string what)
    {
        Timeline.Add("VIOLATION", $"{rule}: {what}");
        if (_violations.Count < MostViolations) _violations.Add($"{rule}: {what}");
    }

    /// <summary>Invariant I7: no stored or sent text contains a secret.</summary>
    public void Shown(string where, string? text)
    {
        if (text is not null && Secrets.Forms.In(text) is { } form) Violated("I7", $"a secret ({form}) in {where}");
    }

    public void Dispose()
    {
        Timeline.Dispose();
        Secrets.Dispose();
    }

    /// <summary>Returns the last member name of an argument expression, which is used as the fault's name.</summary>
    private static string NameOf(string expression) => expression[(expression.LastIndexOf('.') + 1)..];
}
