using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Runbooks.Databases.Engines;

namespace Cavra.Actors.WorkerAgent.Tests.Databases.Engines;

/// <summary>The planner's half of a test-only engine. It knows little more than standard SQL, and shares no code with the other engines.</summary>
internal sealed class PlainEngine : SqlEngine
{
    internal static readonly PlainEngine Instance = new();

    public override string Name => "plainsql";

    public override string Title => "PlainSQL";

    public override int DefaultPort => 5432;

    public override SqlDialect Dialect { get; } = new(SqlTokenRules.DollarQuotes, SqlGrammarRules.None, () => new(
        SqlVocabulary.CreateSet("select from where set into for"), SqlVocabulary.CreateSet("count"), SqlVocabulary.CreateSet("= < >")));

    public override (string Program, string Option) Client => ("psql", "-c");

    public override SqlScriptRules Scripts { get; } = new NumberedPlaceholders();

    private sealed class NumberedPlaceholders : SqlScriptRules
    {
        public override string FormatPlaceholder(int number) => $"${number}";
    }
}
