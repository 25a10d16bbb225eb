using Cavra.Actors.CommandAnalysis.Sql.Dialects;

namespace Cavra.Actors.CommandAnalysis.Sql;

/// <summary>How a server reads SQL. The tokenizer and the parsers ask for a feature, and never for the dialect itself.</summary>
/// <param name="createVocabulary">Called on first use, because most processes only tokenize.</param>
public sealed class SqlDialect(SqlTokenRules tokens, SqlGrammarRules grammar, Func<SqlVocabulary> createVocabulary)
{
    public static SqlDialect Postgres => PostgresDialect.Instance;

    /// <summary>MySQL and MariaDB.</summary>
    public static SqlDialect MySql => MySqlDialect.Instance;

    public static SqlDialect Sqlite => SqliteDialect.Instance;

    internal SqlVocabulary Vocabulary => field ??= createVocabulary();

    internal bool Has(SqlTokenRules rule) => (tokens & rule) != SqlTokenRules.None;

    internal bool Has(SqlGrammarRules rule) => (grammar & rule) != SqlGrammarRules.None;
}
