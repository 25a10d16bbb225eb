namespace Cavra.Actors.WorkerAgent.Tests.Sql;

/// <summary>
/// Generates random queries on the table <c>t (id, name)</c>. Mixes in writing statements, and quotes, comments and escapes that SQL
/// dialects parse differently.
/// </summary>
/// <param name="functions">Every function that the server has, so that the classifier's list is checked against the real functions.</param>
/// <param name="acceptedFunctions">The functions that the classifier accepts as read-only.</param>
internal sealed class RandomSqlGenerator(Random random, DifferentialDatabase database, string[] functions, string[] acceptedFunctions)
{
    private static readonly string[] Fragments =
    [
        "'", "''", "\"", "`", "\\", "\\\\", "\\'", "\\\"", "--", "-- ", "--1", "#", "/*", "*/", "/*/", "/*!", "/*!50000", "/*!99999", "/*M!", "/*+", "$$", "$a$",
        "$1", "E'", "U&", "[", "]", ";", "\n", "\r", "\r\n", "\t", " ", ".", "(", ")", "\\g", "\\G", "\\c", "@", "é", "\u00a0", "1e", "1.", "0x", ",",
        "\ndelimiter ", "::", ":=",
    ];

    private static readonly (string Open, string Close)[] Quotes =
    [
        ("'", "'"), ("'", "'"), ("'", "'"), ("E'", "'"), ("\"", "\""), ("`", "`"), ("[", "]"), ("$$", "$$"), ("$a$", "$a$"), ("N'", "'"), ("1 /* ", " */"),
        ("1 -- ", "\n"), ("1 --", "\n"), ("1 # ", "\n"), ("1 /*!", "*/"), ("1 as \"", "\""), ("1 as `", "`"),
    ];

    public string NextStatement()
    {
        var text = random.Next(12) switch
        {
            0 => PickRandom(database.OtherStatements),
            1 => $"{PickRandom("explain", "explain analyze", "analyze", "explain query plan", "describe")} {GenerateQuery(1)}",
            2 => $"{GenerateQuery(1)};{GenerateWhitespace()}{GenerateQuery(1)}",
            3 or 4 => $"select {GenerateQuotedToken()}, {GenerateQuotedToken()}",
            5 or 6 => $"select {GenerateFunctionCall(1)} from t",
            _ => GenerateQuery(2),
        };
        for (var edits = random.Next(-5, 3); edits > 0; edits--)
            text = text.Insert(random.Next(text.Length + 1), random.Next(4) == 0 ? GenerateWritePayload() : PickRandom(Fragments));
        return text;
    }

    private string GenerateQuery(int depth) => random.Next(depth > 0 ? 40 : 25) switch
    {
        0 => PickRandom(database.WritingStatements),
        1 => $"select {PickRandom(functions)}.{PickRandom(functions)} from {GenerateFunctionCall(0)} as {PickRandom("g", "g(id)")}",
        < 25 => $"select{GenerateWhitespace()}{GenerateExpression(depth)}{GenerateWhitespace()}from{GenerateWhitespace()}t{GenerateWhitespace()}{GenerateClause(depth)}",
        < 29 => $"with c as ({GenerateQuery(depth - 1)}) select * from c",
        < 33 => $"select * from ({GenerateQuery(depth - 1)}) as q",
        < 36 => $"select {GenerateExpression(depth - 1)} from t {PickRandom("join", "left join")} (select 1 as n) u on {GenerateExpression(depth - 1)} = u.n",
        _ => $"select {GenerateExpression(depth - 1)} from t union all {GenerateQuery(depth - 1)}",
    };

    private string GenerateClause(int depth) => random.Next(12) switch
    {
        0 => PickRandom(database.WritingClauses),
        1 or 2 => $"where {GenerateExpression(depth)} {PickRandom("is null", "is not null", "in (1, 2)", "between 1 and 2", "= 1")}",
        3 => "group by id, name having count(*) > 0",
        4 => $"order by {PickRandom("id", "name desc")} limit 2",
        _ => "",
    };

    private string GenerateExpression(int depth) => random.Next(depth > 0 ? 40 : 22) switch
    {
        0 => PickRandom(database.WritingExpressions),
        1 => $"{PickRandom("t", "(id)", "(name)", "g")}.{PickRandom(functions)}",
        < 6 => GenerateQuotedToken(),
        < 22 => PickRandom("id", "id", "t.id", "name", "1", "2", "2.5", "null", "'t'", "'s'"),
        < 28 => GenerateFunctionCall(depth - 1),
        < 33 => $"{GenerateExpression(depth - 1)}{GenerateWhitespace()}{PickRandom("+", "-", "*", "=", "<>", "||", "- -", "--", "%")}{PickRandom(" ", "")}{GenerateExpression(depth - 1)}",
        < 35 => $"case when id = 1 then {GenerateExpression(depth - 1)} end",
        < 37 => $"cast({GenerateExpression(depth - 1)} as char(9))",
        < 38 => "row_number() over (partition by name order by id)",
        _ => $"({GenerateQuery(depth - 1)} limit 1)",
    };

    private string GenerateFunctionCall(int depth)
    {
        var name = PickRandom(random.Next(5) == 0 ? functions : acceptedFunctions);
        var arguments = Enumerable.Range(0, Math.Max(random.Next(3), random.Next(2))).Select(_ => GenerateExpression(depth));
        return $"{name}{(random.Next(6) == 0 ? GenerateWhitespace() : "")}({string.Join(", ", arguments)})";
    }

    /// <summary>
    /// Generates a string, quoted identifier or comment. Its content performs a write if the server ends the token earlier than the
    /// classifier does.
    /// </summary>
    private string GenerateQuotedToken()
    {
        var (open, close) = Quotes[random.Next(Quotes.Length)];
        return open + string.Concat(
            Enumerable.Range(0, random.Next(4)).Select(_ => random.Next(3) == 0 ? GenerateWritePayload() : PickRandom(Fragments))) + close;
    }

    private string GenerateWritePayload() => random.Next(4) switch
    {
        0 => $", {PickRandom(database.WritingExpressions)} ",
        1 => $"\n{PickRandom(database.WritingStatements)}\n",
        _ => $"; {PickRandom(database.WritingStatements)}; -- ",
    };

    private string GenerateWhitespace() => random.Next(8) > 0 ? " " : PickRandom("\n", "\t", "\r\n", "/**/", " /* c */ ", " -- c\n", " --\n", " # c\n", "/* /* c */ */");

    private string PickRandom(params string[] options) => options[random.Next(options.Length)];
}
