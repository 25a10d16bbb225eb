using Cavra.Actors.Databases;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Databases.Engines;

/// <summary>Recognizes the SQL whose rows an engine's driver can preview and save. By default, there is none.</summary>
public class RowChangeRules
{
    /// <summary>Whether an undo that was not requested stays an offer, so that it causes neither a refusal nor a rollback.</summary>
    public virtual bool OnlyOffersUndo => true;

    /// <summary>Returns whether the statements, apart from settings and queries, seem to change rows. The server confirms it later.</summary>
    public virtual bool IsRowChange(StepCommand command, string url) => false;

    /// <summary>Returns the refusal of an automatic preview or rollback for SQL that is not a row change.</summary>
    public virtual string DescribeRefusal(StepCommand command, string url) => "This database has no automatic previews or rollbacks.";

    /// <summary>Returns a clause that tells approvers why SQL that seems to change rows has no undo, or null.</summary>
    public virtual string? ExplainMissingUndo(StepCommand command, PlannedDatabase database) => null;

    /// <summary>Returns whether a rollback removes all effects of the statements.</summary>
    public virtual bool ChangesOnlyRows(string sql) => false;

    /// <summary>Returns whether a row change has more than plain changes, such as settings or queries.</summary>
    public virtual bool IsExtended(StepCommand command) => false;

    /// <summary>Returns whether later steps can still be checked against the current catalog.</summary>
    public virtual bool KeepsSchema(StepCommand command) => false;

    /// <summary>Returns whether a statement of a row change can be one of its changes.</summary>
    public virtual bool MayBeChange(string statement) => true;

    public virtual bool IsSetting(string statement) => false;

    /// <summary>Returns whether the statement is a setting that can change what later statements do.</summary>
    public virtual bool CanChangeMeaning(string statement) => false;
}
