namespace Cavra.Actors.Runbooks.Databases;

/// <summary>What a statement can leave behind when it or its transaction fails.</summary>
public enum SqlStatementKind
{
    /// <summary>A read, or a setting of the session.</summary>
    NoEffect,

    Begin,

    /// <summary>Commits or rolls back the transaction.</summary>
    End,

    /// <summary>Can change data, and cannot commit.</summary>
    Transactional,

    /// <summary>Takes effect completely or not at all, and a rollback does not undo it. An example is MySQL's <c>ALTER TABLE</c>.</summary>
    Immediate,

    /// <summary>Can commit part of its work, as a procedure can.</summary>
    Compound,
}
