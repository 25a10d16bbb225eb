using System.Text.Json.Serialization;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Sessions;

/// <summary>A step's effect on its target, independent of whether it needs approval.</summary>
/// <param name="Action">Whether the step is proven to only read, or is treated as a change.</param>
/// <param name="Reversal">How a change can be reversed: exactly, in its state only, in part, by a written command, or not at all.</param>
/// <param name="Preview">Whether the step's preview shows everything that it will change.</param>
/// <param name="Users">The users that the command switches to, and its logins if a part runs as them. Empty for a step on the worker.</param>
[GenerateSerializer, Alias("cavra.step-effect"), Immutable]
public sealed record StepEffect(EffectAction Action, Reversal Reversal, PreviewCoverage Preview, ImmutableArray<string> Users)
{
    public const string DataLossLabel = "destroys data";
    public const string NoUndoLabel = "no automatic undo";

    /// <summary>Whether the step is known to delete or overwrite data, and has no rollback. False does not mean that it is safe (additive).</summary>
    [Id(740), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool DestroysData { get; init; }

    /// <summary>Returns the label that the CLI and notifications show. The console uses the same words.</summary>
    public string ToLabel() => (Action, Reversal) switch
    {
        (EffectAction.Read, _) => "read-only",
        _ when DestroysData => DataLossLabel,
        (_, Reversal.Exact or Reversal.State or Reversal.Command) => "can be undone",
        (_, Reversal.Partial) => "can be undone in part",
        (EffectAction.Change, Reversal.None) => NoUndoLabel,
        _ => "effect unknown",
    };

    /// <summary>Lists the distinct labels, least reversible first. Reads are omitted if there are other steps.</summary>
    public static IEnumerable<string> ListLabels(IReadOnlyList<StepEffect> effects)
    {
        var changes = effects.Where(effect => effect.Action != EffectAction.Read).DefaultIfEmpty(effects[0]).ToList();
        var labels = changes.Where(effect => !effect.HasUndo())
            .OrderByDescending(effect => (effect.DestroysData, effect.Reversal))
            .Select(effect => effect.ToLabel())
            .Distinct(StringComparer.Ordinal)
            .ToList();
        var weakestUndo = changes.Where(effect => effect.HasUndo()).MaxBy(effect => effect.Reversal == Reversal.Partial);
        // "Destroys data, can be undone" would promise that the data comes back.
        if (weakestUndo is not null)
            labels.Add(labels.Count > 0 ? $"other steps {weakestUndo.ToLabel()}" : weakestUndo.ToLabel());
        return labels;
    }

    /// <summary>Returns the label with the users, and a warning if the preview is incomplete.</summary>
    public string ToSummary()
    {
        var users = Users.IsDefaultOrEmpty ? "" : $", runs as {RangeListFormatter.FormatNames(Users)}";
        var warning = Preview == PreviewCoverage.Incomplete ? ", preview incomplete" : "";
        return ToLabel() + users + warning;
    }

    private bool HasUndo() => !DestroysData && Reversal is Reversal.Exact or Reversal.State or Reversal.Command or Reversal.Partial;
}

/// <summary>Whether a step changes anything.</summary>
[GenerateSerializer, Alias("cavra.effect-action")]
[JsonConverter(typeof(SnakeCaseEnumConverter<EffectAction>))]
public enum EffectAction
{
    /// <summary>The step is manual, or looks like a read but is not proven to be one.</summary>
    Unknown,

    /// <summary>The step is proven to change nothing.</summary>
    Read,

    /// <summary>The step can make changes.</summary>
    Change,
}

/// <summary>How a step's changes can be reversed.</summary>
[GenerateSerializer, Alias("cavra.reversal")]
[JsonConverter(typeof(SnakeCaseEnumConverter<Reversal>))]
public enum Reversal
{
    /// <summary>The reversal is unknown.</summary>
    Unknown,

    /// <summary>The step only reads.</summary>
    NotNeeded,

    /// <summary>Cavra restores the saved copies.</summary>
    Exact,

    /// <summary>Cavra restores the earlier state, but cannot undo an interruption.</summary>
    State,

    /// <summary>Cavra restores the listed files. Other effects remain.</summary>
    Partial,

    /// <summary>The author wrote a rollback.</summary>
    Command,

    /// <summary>The step has no rollback.</summary>
    None,
}

/// <summary>How much of a step's changes its preview shows, from best to worst.</summary>
[GenerateSerializer, Alias("cavra.preview-coverage")]
[JsonConverter(typeof(SnakeCaseEnumConverter<PreviewCoverage>))]
public enum PreviewCoverage
{
    /// <summary>The preview shows every change.</summary>
    Complete,

    /// <summary>The preview has not run yet.</summary>
    Pending,

    /// <summary>The author wrote the preview command, or its completeness was not recorded.</summary>
    Unknown,

    /// <summary>The preview could not determine every change.</summary>
    Incomplete,

    /// <summary>The step has no preview.</summary>
    None,
}
