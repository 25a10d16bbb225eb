namespace Cavra.Actors.WorkerAgent.Tests.Sql;

/// <summary>
/// Generates random queries on the table <c>t (id, name)</c>. Mixes in writing statements, and quotes, comments and escapes that SQL
/// dialects parse differently.
/// </summary>
/// <param name="functions">Every function that the server has, so that the classifier's list is checked against the real functions.</param>
/// <param name="acceptedFunctions">The functions that the classifier accepts as read-only.</param>
internal sealed class SqlGenerator(Random random, DifferentialDatabase database, string[] functions, string[] acceptedFunctions)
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

    public string Next()
    {
        var text = random.Next(12) switch
        {
            0 => Pick(database.OtherStatements),
            1 => $"{Pick("explain", "explain analyze", "analyze", "explain query plan", "describe")} {Query(1)}",
            2 => $"{Query(1)};{Space()}{Query(1)}",
            3 or 4 => $"select {Quoted()}, {Quoted()}",
            5 or 6 => $"select {Call(1)} from t",
            _ => Query(2),
        };
        for (var edits = random.Next(-5, 3); edits > 0; edits--)
            text = text.Insert(random.Next(text.Length + 1), random.Next(4) == 0 ? Payload() : Pick(Fragments));
        return text;
    }

    private string Query(int depth) => random.Next(depth > 0 ? 40 : 25) switch
    {
        0 => Pick(database.WritingStatements),
        1 => $"select {Pick(functions)}.{Pick(functions)} from {Call(0)} as {Pick("g", "g(id)")}",
        < 25 => $"select{Space()}{Expression(depth)}{Space()}from{Space()}t{Space()}{Clause(depth)}",
        < 29 => $"with c as ({Query(depth - 1)}) select * from c",
        < 33 => $"select * from ({Query(depth - 1)}) as q",
        < 36 => $"select {Expression(depth - 1)} from t {Pick("join", "left join")} (select 1 as n) u on {Expression(depth - 1)} = u.n",
        _ => $"select {Expression(depth - 1)} from t union all {Query(depth - 1)}",
    };

    private string Clause(int depth) => random.Next(12) switch
    {
        0 => Pick(database.WritingClauses),
        1 or 2 => $"where {Expression(depth)} {Pick("is null", "is not null", "in (1, 2)", "between 1 and 2", "= 1")}",
        3 => "group by id, name having count(*) > 0",
        4 => $"order by {Pick("id", "name desc")} limit 2",
        _ => "",
    };

    private string Expression(int depth) => random.Next(depth > 0 ? 40 : 22) switch
    {
        0 => Pick(database.WritingExpressions),
        1 => $"{Pick("t", "(id)", "(name)", "g")}.{Pick(functions)}",
        < 6 => Quoted(),
        < 22 => Pick("id", "id", "t.id", "name", "1", "2", "2.5", "null", "'t'", "'s'"),
        < 28 => Call(depth - 1),
        < 33 => $"{Expression(depth - 1)}{Space()}{Pick("+", "-", "*", "=", "<>", "||", "- -", "--", "%")}{Pick(" ", "")}{Expression(depth - 1)}",
        < 35 => $"case when id = 1 then {Expression(depth - 1)} end",
        < 37 => $"cast({Expression(depth - 1)} as char(9))",
        < 38 => "row_number() over (partition by name order by id)",
        _ => $"({Query(depth - 1)} limit 1)",
    };

    private string Call(int depth)
    {
        var name = Pick(random.Next(5) == 0 ? functions : acceptedFunctions);
        var arguments = Enumerable.Range(0, Math.Max(random.Next(3), random.Next(2))).Select(_ => Expression(depth));
        return $"{name}{(random.Next(6) == 0 ? Space() : "")}({string.Join(", ", arguments)})";
    }

    /// <summary>
    /// Generates a string, quoted identifier or comment. Its content performs a write if the server ends the token earlier than the
    /// classifier does.
    /// </summary>
    private string Quoted()
    {
        var (open, close) = Quotes[random.Next(Quotes.Length)];
        return open + string.Concat(Enumerable.Range(0, random.Next(4)).Select(_ => random.Next(3) == 0 ? Payload() : Pick(Fragments))) + close;
    }

    private string Payload() => random.Next(4) switch
    {
        0 => $", {Pick(database.WritingExpressions)} ",
        1 => $"\n{Pick(database.WritingStatements)}\n",
        _ => $"; {Pick(database.WritingStatements)}; -- ",
    };

    private string Space() => random.Next(8) > 0 ? " " : Pick("\n", "\t", "\r\n", "/**/", " /* c */ ", " -- c\n", " --\n", " # c\n", "/* /* c */ */");

    private string Pick(params string[] options) => options[random.Next(options.Length)];
}
