namespace Cavra.Actors.Databases;

public enum MySqlPartKind
{
    Change,

    /// <summary><c>USE</c>.</summary>
    Schema,

    /// <summary>A <c>SET</c> of variables, or of settings that affect neither how text is read nor how rows are written.</summary>
    Setting,
    Query,

    /// <summary><c>SELECT ROW_COUNT()</c>, directly after a change.</summary>
    RowCount,
}

/// <summary>One statement of a MySQL script that can be previewed.</summary>
public sealed record MySqlScriptPart(MySqlPartKind Kind)
{
    /// <summary>Null for the other kinds.</summary>
    public MySqlChangeSyntax? Change { get; init; }

    /// <summary>The selected schema, or the name of the row count's column.</summary>
    public string? Name { get; init; }
}
