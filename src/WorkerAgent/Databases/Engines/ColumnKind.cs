namespace Cavra.Actors.WorkerAgent.Databases.Engines;

/// <summary>The kinds of column values that are formatted differently in the output.</summary>
internal enum ColumnKind
{
    Text,
    Number,
    Boolean,
    Binary,
}
