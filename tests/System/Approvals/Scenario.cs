using System.Security.Cryptography;
using System.Text.Json.Nodes;

namespace Cavra.Actors.SystemTests.Approvals;

/// <summary>
/// A generated job: an untidy site, the lines that a user types, and what other people do meanwhile. It has no expected results. In its
/// texts, <see cref="Site"/> stands for the name of a site, so that the same job can also run on a twin without Cavra.
/// </summary>
internal abstract class Scenario(int seed)
{
    internal const string Site = "SITE";

    /// <summary>So many consecutive seeds have every kind.</summary>
    internal const int KindCycle = 8;

    // Evenly spaced seeds would give Random similar sequences.
    private readonly Random _random = new(BitConverter.ToInt32(SHA256.HashData(BitConverter.GetBytes(seed))));

    internal abstract string Kind { get; }

    internal List<string> Setup { get; } = [];

    internal List<string> Lines { get; } = [];

    /// <summary>What someone else does while the request waits for its approval, or null.</summary>
    internal string? EarlyWrite { get; private protected set; }

    /// <summary>What someone else does between the run and its undo, or null.</summary>
    internal string? LateWrite { get; private protected set; }

    /// <summary>The fields that the request adds to its first line.</summary>
    internal JsonObject RequestFields { get; } = [];

    /// <summary>The fields that the request adds to every line.</summary>
    internal JsonObject LineFields { get; } = [];

    /// <summary>The situations that the default seeds must include.</summary>
    internal List<Situation> Situations { get; } = [];

    internal static Scenario Generate(int seed) => (seed % KindCycle) switch
    {
        0 or 4 => new FileScenario(seed),
        1 or 5 => new GitScenario(seed),
        2 => new ComposeScenario(seed),
        3 => new SqlScenario(seed, isPostgres: true),
        7 => new SqlScenario(seed, isPostgres: false),
        _ => new KubernetesScenario(seed),
    };

    /// <summary>Adds the site to the inventory, and returns the fields that send a command there.</summary>
    internal abstract Task<JsonObject> RegisterAsync(ScenarioTargets targets, string site);

    internal virtual Task CreateAsync(ScenarioTargets targets, string site) => RunAsync(targets, site, string.Join('\n', Setup));

    /// <summary>Runs a script with the plain tool, and throws <see cref="InvalidOperationException"/> if it fails.</summary>
    internal abstract Task<string> RunAsync(ScenarioTargets targets, string site, string script);

    /// <summary>Runs the lines of one step with the plain tool.</summary>
    internal virtual Task RunStepAsync(ScenarioTargets targets, string site, IEnumerable<string> lines) =>
        RunAsync(targets, site, string.Join('\n', lines));

    /// <summary>Returns the text for <see cref="Snapshot.Parse"/>.</summary>
    internal abstract Task<string> ReadStateAsync(ScenarioTargets targets, string site);

    internal virtual Task StopAsync(ScenarioTargets targets, string site) => Task.CompletedTask;

    internal abstract void ReadPreview(StepClaims step, Prediction prediction);

    /// <summary>Whether a failure meets a condition under which the approval says that the changes stay.</summary>
    internal virtual bool IsKeptByException(string statement, bool isLastStep, Snapshot before, Snapshot failed) => false;

    private protected bool HasChance(int percent) => _random.Next(100) < percent;

    private protected T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    private protected IEnumerable<string> PickSome(int min, int max, params string[] choices)
    {
        _random.Shuffle(choices);
        return choices.Take(_random.Next(min, max + 1));
    }

    /// <summary>Prefers later positions, where a failure has more to roll back.</summary>
    private protected void InsertAnywhere(string line) => Lines.Insert(Math.Max(_random.Next(Lines.Count + 1), _random.Next(Lines.Count + 1)), line);
}

/// <summary>Situations in which release 1.2.0 broke the word of its approvals.</summary>
internal enum Situation
{
    PullOverwritesIgnoredFile,
    DeleteCascadesIntoAnotherSchema,
    RestartFailsAfterPull,
}
