namespace Cavra.Actors.SystemTests.Databases;

internal enum SqlRollbackMode
{
    None,
    Written,
    Automatic,
}

/// <summary>SQL and its inverse, in which <c>~</c> stands for the schema.</summary>
internal sealed record SqlChange(string Sql, string Inverse);

/// <summary>Generated steps. At most one statement fails, at any position.</summary>
internal sealed record SqlSequence(SqlRollbackMode Mode, List<SqlChange> Steps, bool Flag, int Amount)
{
    private static readonly SqlChange[] RowFailures =
    [
        new("INSERT INTO ~.entries VALUES (99, 1, 5, true), (20, 1, 5, true)", "DELETE FROM ~.entries WHERE id IN (99, 20)"),
        new("UPDATE ~.entries SET amount = amount - 5000 WHERE id = 20", "UPDATE ~.entries SET amount = amount + 5000 WHERE id = 20"),
        new("UPDATE ~.entries SET amount = amount + missing WHERE id = 20", "UPDATE ~.entries SET amount = amount - 1 WHERE id = 20"),
    ];

    private static readonly SqlChange[] SchemaFailures =
    [
        new("ALTER TABLE ~.notes ADD body text", "ALTER TABLE ~.notes DROP body"),
        new("CREATE TABLE ~.notes (id int)", "DROP TABLE ~.notes"),
    ];

    internal static SqlSequence Generate(int seed, bool isPostgres)
    {
        var random = new Random(seed);
        var mode = (SqlRollbackMode)(seed % (isPostgres ? 3 : 2));
        var allowsSchemaChanges = mode != SqlRollbackMode.Automatic;
        var changes = Enumerable.Range(1, random.Next(2, 7)).Select(id => CreateChange(random.Next(allowsSchemaChanges ? 7 : 6), id)).ToList();
        SqlChange[] failures = allowsSchemaChanges ? [.. RowFailures, .. SchemaFailures] : RowFailures;
        var position = random.Next(changes.Count + 2);
        if (position <= changes.Count)
            changes.Insert(position, failures[random.Next(failures.Length)]);
        var steps = changes.Chunk(random.Next(1, 4)).Select(step =>
            new SqlChange(string.Join("; ", step.Select(c => c.Sql)), string.Join("; ", step.Select(c => c.Inverse).Reverse())));
        return new(mode, [.. steps], random.Next(2) == 0, random.Next(1, 50));
    }

    internal string ToNativeSql(string sql) =>
        sql.Replace("~", "plain").Replace("{{inputs.flag}}", $"{Flag}").Replace("{{inputs.amount}}", $"{Amount}");

    internal string ToYaml() => $$"""
        inputs: [{name: flag, type: boolean, default: {{JsonSerializer.Serialize(Flag)}}}, {name: amount, type: integer, default: {{Amount}}}]
        steps:
        {{string.Join('\n', Steps.Select(FormatStep)).Replace("~", "managed")}}
        """;

    private static SqlChange CreateChange(int kind, int id) => kind switch
    {
        0 => new($"INSERT INTO ~.entries VALUES ({id + 50}, 2, " + "{{inputs.amount}}, {{inputs.flag}})", $"DELETE FROM ~.entries WHERE id = {id + 50}"),
        1 => new($"DELETE FROM ~.entries WHERE id = {id}", $"INSERT INTO ~.entries VALUES ({id}, 1, 100, true)"),
        2 => CreateUpdate(id, "amount = amount + {{inputs.amount}}", "amount = amount - {{inputs.amount}}"),
        3 => CreateUpdate(id, "account = 2", "account = 1"),
        4 => CreateUpdate(id, "amount = CASE WHEN settled = {{inputs.flag}} THEN 1 ELSE 2 END", "amount = 100"),
        5 => new($"INSERT INTO ~.notes (id) VALUES ({id})", $"DELETE FROM ~.notes WHERE id = {id}"),
        _ => new($"ALTER TABLE ~.notes ADD extra{id} int", $"ALTER TABLE ~.notes DROP extra{id}"),
    };

    private static SqlChange CreateUpdate(int id, string assignment, string inverse) =>
        new($"UPDATE ~.entries SET {assignment} WHERE id = {id}", $"UPDATE ~.entries SET {inverse} WHERE id = {id}");

    private string FormatStep(SqlChange step, int index)
    {
        var rollback = Mode switch
        {
            SqlRollbackMode.None => "on_failure: fail",
            SqlRollbackMode.Written => $"on_failure: rollback, rollback: {{sql: '{step.Inverse}'}}",
            _ => "on_failure: rollback, rollback: auto",
        };
        return $"- {{name: Step {index + 1}, sql: '{step.Sql}', {rollback}}}";
    }
}
