namespace Cavra.Actors.WorkerAgent.Databases.Rows;

/// <param name="Timeout">The limit for one execution of the statements.</param>
internal sealed record RowSessionOptions(TimeSpan Timeout)
{
    /// <summary>Whether to give up early on rows that others keep changing, so that a preview promises only what the step can repeat.</summary>
    internal bool IsHurried { get; init; }

    /// <summary>The limit for each of <see cref="IRowSession.StatementResults"/>, or null if they are not needed.</summary>
    internal int? MaxResultRows { get; init; }

    /// <summary>Whether a change or undo fails if a foreign key is known to lead to a table that the user cannot read.</summary>
    internal bool RefusesUnseenCascades { get; init; }
}
