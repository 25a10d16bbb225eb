namespace Cavra.Actors.CommandAnalysis.Sql;

/// <summary>The forms that a dialect adds to the common grammar.</summary>
[Flags]
public enum SqlGrammarRules
{
    None = 0,

    /// <summary><c>SHOW</c> takes the name of a setting.</summary>
    ShowSettings = 1 << 0,

    /// <summary><c>EXPLAIN</c> takes options in parentheses.</summary>
    ExplainOptions = 1 << 1,

    /// <summary><c>SHOW</c>, <c>DESCRIBE</c> and <c>EXPLAIN</c> describe objects, and <c>USE</c> selects a schema.</summary>
    DescribeStatements = 1 << 2,

    /// <summary><c>PRAGMA</c>, also as a table, and <c>EXPLAIN QUERY PLAN</c>.</summary>
    Pragmas = 1 << 3,

    /// <summary><c>AT TIME ZONE</c> and <c>TIMESTAMP WITH TIME ZONE</c>.</summary>
    TimeZones = 1 << 4,

    /// <summary><c>SIMILAR TO</c>.</summary>
    SimilarTo = 1 << 5,

    /// <summary><c>ISNULL</c> and <c>NOTNULL</c> after a value.</summary>
    NullTests = 1 << 6,

    /// <summary><c>value::type</c>.</summary>
    CastOperator = 1 << 7,

    /// <summary>Arrays, their subscripts, <c>ROW(...)</c>, and <c>ANY</c> with any argument.</summary>
    Arrays = 1 << 8,

    /// <summary><c>x.f</c> can call the function <c>f</c>.</summary>
    AttributeCalls = 1 << 9,

    /// <summary><c>!</c> and <c>BINARY</c> before a value.</summary>
    PrefixOperators = 1 << 10,

    /// <summary><c>ANY</c> and <c>ALL</c> with a subquery.</summary>
    QuantifiedSubqueries = 1 << 11,

    /// <summary><c>INTERVAL n DAY</c>.</summary>
    IntervalExpressions = 1 << 12,

    /// <summary><c>name.nextval</c> can advance a sequence.</summary>
    SequenceColumns = 1 << 13,

    /// <summary>Built-in functions can have the schema <c>pg_catalog</c>.</summary>
    CatalogFunctions = 1 << 14,

    /// <summary><c>sys.format_bytes</c> is built in.</summary>
    SysFunctions = 1 << 15,

    /// <summary><c>SEPARATOR</c> in an aggregate.</summary>
    Separators = 1 << 16,

    /// <summary><c>name =&gt; value</c>.</summary>
    NamedArguments = 1 << 17,

    /// <summary>Functions without parentheses can replace a table name.</summary>
    ValueFunctions = 1 << 18,

    /// <summary><c>DISTINCT ON</c>.</summary>
    DistinctOn = 1 << 19,

    /// <summary>Hints to the optimizer, such as <c>FORCE INDEX</c> and <c>SQL_NO_CACHE</c>.</summary>
    Hints = 1 << 20,

    /// <summary>An alias can be a string. Without this rule, it can be any keyword after <c>AS</c>.</summary>
    StringAliases = 1 << 21,

    /// <summary><c>ROLLUP (...)</c> and <c>CUBE (...)</c>.</summary>
    GroupingSets = 1 << 22,

    /// <summary><c>FOR UPDATE</c> and similar clauses.</summary>
    RowLocks = 1 << 23,

    /// <summary>A string after <c>AS</c> is code.</summary>
    QuotedBodies = 1 << 24,

    /// <summary>The strings of <c>PREPARE</c> and <c>EXECUTE</c> are code.</summary>
    DynamicSql = 1 << 25,

    /// <summary><c>SCHEMA</c> means <c>DATABASE</c>.</summary>
    SchemasAreDatabases = 1 << 26,

    /// <summary><c>TRUNCATE(</c> is a function and not a statement.</summary>
    TruncateFunction = 1 << 27,
}
