using Cavra.Actors.Cli.Wrap.Sql.Connections;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Tests.Wrap;

public sealed class DatabaseSelectorTests
{
    private static readonly InventoryDatabase[] Inventory =
    [
        Create("shop", "postgresql://db.internal/shop?sslmode=require"), Create("billing", "postgres://db.internal:5432/billing"),
        Create("pooled", "postgresql://db.internal:6432/shop"), Create("demo", "postgresql://127.0.0.1:5433/demo"),
        Create("hidden", "postgresql://127.0.0.1/app", jumpHost: "web-1"), Create("blog", "mariadb://db.internal/blog"),
        Create("eu", "mysql://shared.internal/eu"), Create("us", "mysql://shared.internal/us"),
    ];

    [Theory]
    [InlineData("shop", "psql", "-h", "DB.internal", "-d", "shop")]
    [InlineData("pooled", "psql", "-hdb.internal", "--port=6432", "shop", "ann")]
    [InlineData("billing", "psql", "PGHOST=db.internal", "--user", "billing")]
    [InlineData("billing", "psql", "PGDATABASE=shop", "-h", "other", "postgres://ann:pw@db.internal/billing?sslmode=require")]
    [InlineData("pooled", "psql", "PGPORT=6432", "-d", "host = db.internal dbname='shop' password='a b'")]
    [InlineData("shop", "psql", "postgresql:///billing?host=db.internal&dbname=shop")]
    [InlineData("demo", "psql", "-p", "5433", "demo")]
    [InlineData("hidden", "psql", "-h", "hidden")]
    [InlineData(null, "psql", "-h", "127.0.0.1", "app")]
    [InlineData(null, "psql", "postgresql://[::1]:5433/scratch")]
    [InlineData("blog", "mysql", "MYSQL_HOST=db.internal", "-uann", "-ppw")]
    [InlineData("us", "mysql", "-h", "shared.internal", "-p", "us")]
    [InlineData(null, "mysql", "blog")]
    public void Address_OfOneDatabaseOrOfThisMachine_SelectsItOrTheRealProgram(string? expected, params string[] call) =>
        (DatabaseSelector.Select(Inventory, ReadAddress(call), isServerLocal: true)?.Name).ShouldBe(expected);

    [Theory]
    [InlineData("psql", "-h", "db.internal", "postgres")]
    [InlineData("psql", "-h", "db.internal", "-p", "5999", "shop")]
    [InlineData("psql", "-h", "shop", "billing")]
    [InlineData("psql", "-h", "db.internal,other", "shop")]
    [InlineData("psql", "PGHOSTADDR=192.0.2.1", "-h", "db.internal", "shop")]
    [InlineData("psql", "PGSERVICE=absent")]
    [InlineData("psql", "-p", "5433", "demo")]
    [InlineData("mysql", "-h", "shared.internal")]
    [InlineData("mysql", "-h", "db.internal", "shop")]
    [InlineData("mysql", "--login-path=prod")]
    public void Address_OfNoDatabaseOrOfSeveral_IsRefused(params string[] call) =>
        Should.Throw<CliFailureException>(() => DatabaseSelector.Select(Inventory, ReadAddress(call), isServerLocal: false));

    private static InventoryDatabase Create(string name, string url, string jumpHost = "") =>
        InventoryDatabase.Parse($$"""{"name": "{{name}}", "url": "{{url}}", "jump_host": "{{jumpHost}}"}""");

    /// <param name="call">The program, its variables and its arguments.</param>
    private static DatabaseAddress ReadAddress(string[] call)
    {
        var variables = call.Skip(1).TakeWhile(word => char.IsUpper(word[0])).Select(word => word.Split('='))
            .ToDictionary(pair => pair[0], pair => pair[1]);
        var words = call[(1 + variables.Count)..];
        var console = new CliContext
        {
            Out = TextWriter.Null,
            Error = TextWriter.Null,
            In = TextReader.Null,
            GetVariable = name => variables.GetValueOrDefault(name),
            CurrentDirectory = "/",
        };
        if (call[0] == "psql")
            return new PostgresConnectionOptions(console, new ClientSyntax(PostgresConnectionOptions.Table).Parse(words)).ToAddress();
        var arguments = MySqlConnectionOptions.AddOptionFiles(console, new ClientSyntax(MySqlConnectionOptions.Table).Parse(["--no-defaults", .. words]));
        return MySqlConnectionOptions.ToAddress(console, arguments, arguments.Operands.FirstOrDefault());
    }
}
