using System.Text.RegularExpressions;

namespace Cavra.Actors.SystemTests.Databases;

/// <summary>Compares the rows of <c>\copy ... FROM</c> with those that psql imports.</summary>
[Collection(DatabaseInstallationFixture.Name)]
public sealed partial class SqlImportTests(DatabaseInstallationFixture fixture)
{
    private const string People = "CREATE TABLE people (id int PRIMARY KEY, name text, note text)";
    private const string Excel = "id,name,note\r\n1,Zoë,\"said \"\"hi\"\", twice\"\r\n2,,\"\"\r\n3,O'Hara,\"two\nlines \\ €\"\r\n";
    private const string ReadPeople = "SELECT concat_ws('|', id, coalesce(name, 'null'), coalesce(note, 'null')) FROM people ORDER BY id";

    private static readonly Encoding Windows = CodePagesEncodingProvider.Instance.GetEncoding(1252)!;

    [Fact]
    public async Task Copy_OfFilesAsPeopleSaveThem_ImportsTheSameRowsAsPsql()
    {
        using var db = new DbaDatabase(fixture, null);
        await db.CreateAsync(People);
        const string Plain = "1,a,b\n2,c,d";
        const string Tabs = "1\tZoë\t\\N\r\n2\ta\\tb\t\\\\\r\n";
        (string Text, Encoding Encoding, string Options)[] files =
        [
            (Excel, Encoding.UTF8, "CSV HEADER"), (Plain, Encoding.UTF8, "csv"), (Tabs, Encoding.Unicode, ""),
            (Excel.Replace(',', ';'), Windows, "WITH (FORMAT csv, HEADER true, DELIMITER ';', ENCODING 'WIN1252', FORCE_NULL (note))"),
            ("1,\"a\\\"b\",NA\r2,c,\"NA\"\r\\.\r", Encoding.ASCII, @"WITH DELIMITER AS ',' NULL AS 'NA' CSV ESCAPE '\'"),
        ];

        foreach (var (text, encoding, options) in files)
        {
            // psql does not understand a byte order mark, so it gets the same text without one.
            var reference = await WriteFileAsync(text, Windows.Equals(encoding) ? Windows : new UTF8Encoding(false));
            var expected = await db.AdministerAsync($"SET client_encoding = UTF8;\n\\copy people FROM '{reference}' {options}\n{ReadPeople}; TRUNCATE people");

            var (run, review) = await RequestAsync(db, $@"\copy people FROM '{await WriteFileAsync(text, encoding)}' {options}");
            await ApproveAsync(run);

            review.ShouldContain($"insert public.people: {(text.StartsWith("id", StringComparison.Ordinal) ? 3 : 2)} rows");
            (await db.AdministerAsync($"SET client_encoding = UTF8; {ReadPeople}; TRUNCATE people")).ShouldBe(expected, options);
            (await fixture.Client.GetSessionAsync(run)).ToJsonString().ShouldNotContain("Hara");
        }
    }

    [Fact]
    public async Task Copy_IntoATableOrThroughATemporaryOne_CanBeUndone()
    {
        using var db = new DbaDatabase(fixture, null);
        await db.CreateAsync("CREATE TABLE people (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, name text, note text)");
        var names = await WriteFileAsync("ann\nbob\n", Encoding.ASCII);
        var notes = await WriteFileAsync("bob,late\nnobody,x\n", Encoding.ASCII);

        var (import, _) = await RequestAsync(db, $@"\copy people (name) FROM {names}");
        await ApproveAsync(import);
        var (fix, review) = await RequestAsync(db, $"""
            CREATE TEMP TABLE fixes (name text PRIMARY KEY, note varchar(20));
            \copy fixes FROM '{notes}' CSV -- from support
            UPDATE people SET note = fixes.note FROM fixes WHERE fixes.name = people.name;
            """);
        await ApproveAsync(fix);

        review.ShouldMention("can be undone ... update public.people: 1 row");
        (await db.AdministerAsync("SELECT name, note FROM people ORDER BY id")).ShouldBe("ann|\nbob|late");
        await UndoAsync(fix);
        (await db.AdministerAsync("SELECT name, note FROM people ORDER BY id")).ShouldBe("ann|\nbob|");
        await UndoAsync(import);
        (await db.AdministerAsync("SELECT count(*) FROM people")).ShouldBe("0");
    }

    [Theory]
    [InlineData(false)]
    [NightlyData(true)]
    public async Task Copy_AboveTheLimitForAnUndo_IsCounted(bool isMariaDb)
    {
        using var db = new DbaDatabase(fixture, isMariaDb ? await fixture.GetMariaDbAsync() : null);
        await db.CreateAsync(People.Replace("text", isMariaDb ? "text CHARSET utf8mb4" : "text", StringComparison.Ordinal));
        await fixture.RunAsync("db", "edit", db.Name, "--allow-previews");
        // The rows span two chunks, which are split within a character. Some parts of the text would end within a surrogate pair.
        var rows = Enumerable.Range(100_000, 12_000).Select(id => $"{id},{new string('€', 54)}😀😀😀😀😀😀,n\r\n");

        var (run, review) = await RequestAsync(db, $@"\copy people FROM '{await WriteFileAsync(string.Concat(rows), new UTF8Encoding(false))}' CSV");
        await ApproveAsync(run);

        review.ShouldMatch("12,?000 rows");
        review.ShouldContain("no automatic undo");
        (await db.AdministerAsync("SELECT count(*) FROM people WHERE char_length(name) = 60 AND note = 'n'")).ShouldBe("12000");
    }

    [Fact]
    public async Task Copy_ThatCannotBeComplete_IsRefusedBeforeTheApproval()
    {
        using var db = new DbaDatabase(fixture, null);
        await db.CreateAsync(People);
        (await FailAsync("1,a,b\nx,c,d\n")).ShouldMention("invalid input syntax ... line 2, column id");
        (await FailAsync("1,a,b\n\\.\n2,c,d\n")).ShouldContain("line 3");
        (await db.FailAsync(@"\copy people FROM PROGRAM 'date'")).ShouldContain("does not support");
        (await db.FailAsync(@"\copy people FROM x.csv CSV WHERE f(id)")).ShouldContain("does not support");
        (await db.FailAsync(@"\copy people FROM missing.csv")).ShouldContain("cannot read");
        (await db.FailAsync("COPY people FROM STDIN")).ShouldContain("file or a pipe");

        await fixture.RunAsync("db", "edit", db.Name, "--allow-previews=false");

        (await FailAsync("1,Zoë,b\n")).ShouldContain("ENCODING 'WIN1252'");
        (await FailAsync("1,a,Zoë")).ShouldContain("ENCODING 'WIN1252'");
        (await FailAsync("1,a,b\n2,\"c,d\n")).ShouldMention("line 2 ... never closed");
        (await FailAsync("1,a,b\n\n")).ShouldMention("line 2 ... empty line");
        var (run, review) = await RequestAsync(db, $@"\copy people FROM '{await WriteFileAsync(Excel, Encoding.UTF8)}' CSV HEADER");
        review.ShouldContain("has 3 rows for people");
        await ApproveAsync(run);
        (await db.AdministerAsync("SELECT count(*) FROM people")).ShouldBe("3");

        async Task<string> FailAsync(string text) =>
            (await db.FailAsync($@"\copy people FROM '{await WriteFileAsync(text, Windows)}' CSV")).ReplaceLineEndings(" ");
    }

    [Fact]
    public async Task Copy_IntoMariaDb_ReadsCsvAsPsqlDoes_AndCanBeUndone()
    {
        using var db = new DbaDatabase(fixture, await fixture.GetMariaDbAsync());
        await db.CreateAsync(People.Replace("text", "text CHARSET utf8mb4", StringComparison.Ordinal));
        await fixture.RunAsync("db", "edit", db.Name, "--allow-previews");
        var file = await WriteFileAsync(Excel, Encoding.UTF8);

        var (run, review) = await RequestAsync(db, $@"\copy `people` (id, name, note) FROM '{file}' CSV HEADER");
        await ApproveAsync(run);

        review.ShouldContain("people: 3 rows");
        (await db.AdministerAsync($"SET NAMES utf8mb4; {ReadPeople}")).ShouldBe("1|Zoë|said \"hi\", twice\n2|null|\n3|O'Hara|two\\nlines \\\\ €");
        await UndoAsync(run);
        (await db.AdministerAsync("SELECT count(*) FROM people")).ShouldBe("0");
        (await db.FailAsync($@"\copy people FROM '{file}'")).ShouldContain("needs the option CSV");
    }

    private static long ReadRun(string output) => long.Parse(RunRegex().Match(output).Groups["id"].Value, CultureInfo.InvariantCulture);

    [GeneratedRegex(@"submitted run (?<id>\d+)", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex RunRegex();

    private async Task<string> WriteFileAsync(string text, Encoding encoding)
    {
        var path = Path.Combine(fixture.Installation.Data.Root, $"import-{Guid.NewGuid():N}.csv");
        await File.WriteAllTextAsync(path, text, encoding);
        return path;
    }

    /// <summary>Returns the waiting run, and what its approver reads.</summary>
    private async Task<(long Run, string Review)> RequestAsync(DbaDatabase db, string sql)
    {
        var run = ReadRun(await db.ReadAsync(sql, "--detach"));
        await fixture.Client.WaitUntilSettledAsync(run);
        return (run, (await fixture.RunAsync("approvals", $"{run}")).ReplaceLineEndings(" "));
    }

    private async Task ApproveAsync(long id)
    {
        await fixture.Client.ApprovePendingRequestAsync(await fixture.Client.WaitUntilSettledAsync(id));
        var run = new SqlRun(await fixture.Client.WaitUntilSettledAsync(id));
        run.State.ShouldBe("completed", run.Summary);
    }

    private async Task UndoAsync(long run) => await ApproveAsync(ReadRun(await fixture.RunAsync("run", "undo", $"{run}")));
}
