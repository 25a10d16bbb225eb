using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.WorkerAgent.Databases.Rows;

namespace Cavra.Actors.WorkerAgent.Tests.Databases.MySqlRows;

/// <summary>Foreign keys from another database, which each server shows or hides in its own way.</summary>
public sealed partial class MySqlRowTests
{
    private const string Customers = """
        CREATE TABLE customers (id int PRIMARY KEY, code int UNIQUE, name text) CHARACTER SET utf8mb4;
        INSERT INTO customers VALUES (1, 1, 'a'), (2, 2, 'b');
        CREATE TABLE tags (id int PRIMARY KEY, code int UNIQUE); INSERT INTO tags VALUES (1, 1);
        """;

    private const string Notes = """
        CREATE TABLE notes (id int PRIMARY KEY, author int, reader int, parent int,
            FOREIGN KEY (author) REFERENCES customers (id) ON DELETE CASCADE, FOREIGN KEY (reader) REFERENCES customers (id) ON DELETE SET NULL,
            FOREIGN KEY (parent) REFERENCES notes (id) ON DELETE CASCADE);
        CREATE TABLE stars (id int PRIMARY KEY, FOREIGN KEY (id) REFERENCES notes (id) ON DELETE CASCADE);
        CREATE TABLE contracts (id int PRIMARY KEY, FOREIGN KEY (id) REFERENCES customers (id));
        """;

    private const string DeletingKey = "(id) ON DELETE CASCADE";
    private const string DeleteCustomer = "DELETE FROM customers WHERE id = 1";

    [Theory]
    [InlineData("mysql", false, "", "unseen")]
    [InlineData("mysql", true, "", "refused")]
    [NightlyData("mysql-8.4", true, "", "refused")]
    [NightlyData("mysql-8.4", false, "", "unseen")]
    [NightlyData("mysql-8.4", false, Notes, "unseen")]
    [InlineData("mariadb", false, "", "unseen")]
    [InlineData("mariadb", true, Notes, "unseen")]
    public async Task Delete_CascadeIntoAnotherDatabase_IsNeverCalledExact(string engine, bool canRead, string visible, string expected)
    {
        var database = await CreateWithInvoicesAsync(engine, visible, DeletingKey);
        if (canRead)
            await database.QueryAsync($"GRANT SELECT ON {database.Name}_billing.* TO {database.Writer}");

        (await JudgeAsync(database, DeleteCustomer)).ShouldBe(expected);
        (await JudgeAsync(database, "DELETE FROM tags; UPDATE customers SET name = 'c'; DELETE FROM customers WHERE id = 9")).ShouldBe("exact");
    }

    [Theory]
    [MemberData(nameof(CrossEngines), DeletingKey + "|UPDATE customers SET code = 7 WHERE id = 1")]
    [MemberData(nameof(CrossEngines), DeletingKey + "|INSERT INTO customers VALUES (3, 3, 'c')")]
    [MemberData(nameof(CrossEngines), "(id)|DELETE FROM customers WHERE id = 2")]
    [MemberData(nameof(CrossEngines), "(code) ON UPDATE SET NULL|DELETE FROM customers WHERE id = 2")]
    [MemberData(nameof(CrossEngines), "(code) ON UPDATE SET NULL|UPDATE customers SET name = 'c'")]
    public async Task Change_ThatNoHiddenKeyFollows_StaysExact(string engine, string key, string sql) =>
        (await JudgeAsync(await CreateWithInvoicesAsync(engine, Notes, key), sql)).ShouldBe("exact");

    [Theory]
    [MemberData(nameof(CrossEngines), "(id) ON DELETE SET NULL|" + DeleteCustomer)]
    [MemberData(nameof(CrossEngines), "(code) ON UPDATE SET NULL|INSERT INTO customers VALUES (1, 1, 'c') ON DUPLICATE KEY UPDATE code = 7")]
    [MemberData(nameof(CrossEngines), "(code) ON UPDATE SET NULL|UPDATE customers SET code = 7 WHERE id = 1")]
    public async Task Change_ThatAHiddenKeyFollows_SaysSoAndRestoresTheSavedRows(string engine, string key, string sql)
    {
        var database = await CreateWithInvoicesAsync(engine, Notes, key);

        var changes = (await CheckScriptAsync(database, sql, sql)).ShouldNotBeNull();

        changes.ShouldAllBe(change => change.UnseenCascade != UnseenCascade.None);
        (await database.QueryAsync($"SELECT COUNT(customer) FROM {database.Name}_billing.invoices"))[0][0].ShouldBe("0");
    }

    [Theory]
    [InlineData("mariadb")]
    [InlineData("mysql")]
    [NightlyData("mysql-8.4")]
    public async Task Delete_KnownCascadeWhereTheUndoIsRequired_IsRefusedUntilTheOfferedGrantsSettleIt(string engine)
    {
        var database = await CreateWithInvoicesAsync(engine, "", DeletingKey);
        await using var session = database.CreateSession(refusesUnseenCascades: true);

        var error = await Should.ThrowAsync<RowChangeException>(session.RehearseAsync(MySqlDatabase.Parse(DeleteCustomer)));
        var script = DatabaseGrantWriter.WriteOperations($"mysql://db/{database.Name}", "reader", database.Writer, [DatabaseOperation.Cascades]);
        await database.RunClientAsync(await database.RunClientAsync(script));

        error.HasUnseenCascade.ShouldBeTrue();
        (await JudgeAsync(database, DeleteCustomer)).ShouldBe("refused");
        (await JudgeAsync(database, "DELETE FROM customers WHERE id = 2")).ShouldBe("exact");
    }

    [Fact]
    public async Task Delete_TriggerOfAVisibleTableOnMariaDb_IsSettledByTheOfferedGrant()
    {
        const string Trigger = "CREATE TRIGGER kept AFTER DELETE ON notes FOR EACH ROW DELETE FROM tags;";
        var database = await CreateWithInvoicesAsync("mariadb", Notes + Trigger, "(id)");

        var before = await JudgeAsync(database, "DELETE FROM customers WHERE id = 2");
        await database.QueryAsync(DatabaseGrantWriter.WriteOperations("mysql://db/shop", "reader", database.Writer, [DatabaseOperation.Cascades]));

        before.ShouldBe("unseen");
        (await JudgeAsync(database, "DELETE FROM customers WHERE id = 2")).ShouldBe("exact");
    }

    private static async Task<string> JudgeAsync(MySqlDatabase database, string sql)
    {
        await using var session = database.CreateSession();
        try
        {
            var preview = await session.PreviewAsync(MySqlDatabase.Parse(sql), rehearsesUndo: true);
            return UnseenCascadeFormatter.ListTables(preview.Changes).Count == 0 ? "exact" : "unseen";
        }
        catch (RowChangeException error) when (error.Message.Contains("invoices", StringComparison.Ordinal))
        {
            return "refused";
        }
    }

    /// <summary>The write user is the test's own, because some tests give it global privileges.</summary>
    private async Task<MySqlDatabase> CreateWithInvoicesAsync(string engine, string visible, string key)
    {
        var database = await servers.CreateDatabaseAsync(engine, Customers + visible);
        var name = database.Name;
        await database.QueryAsync($"""
            CREATE USER {name}; GRANT SELECT, INSERT, UPDATE, DELETE ON {name}.* TO {name}; CREATE DATABASE {name}_billing;
            CREATE TABLE {name}_billing.invoices (id int PRIMARY KEY, customer int, FOREIGN KEY (customer) REFERENCES {name}.customers {key});
            INSERT INTO {name}_billing.invoices VALUES (1, 1), (2, 1)
            """);
        return database with { Writer = name };
    }
}
