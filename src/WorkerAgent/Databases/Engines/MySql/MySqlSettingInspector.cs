using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.WorkerAgent.Databases.Impact;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.MySql;

internal sealed class MySqlSettingInspector : SettingInspector
{
    protected override List<Setting> ListSettings(SqlTerms terms) =>
        terms.Words is ["set", ..] ? [.. ListNames(terms.Words).Select(name => new Setting(name))] : [];

    protected override async Task<string?> DescribeAsync(CatalogReader catalog, Setting setting, CancellationToken cancellationToken)
    {
        var rows = await catalog.TryQueryAsync($"SHOW GLOBAL VARIABLES WHERE variable_name = '{setting.Name}'", 2, [], cancellationToken);
        return rows is [[_, var value]] ? $"{setting.Name} is currently {FormatValue(setting.Name, value)}." : null;
    }

    /// <summary>A scope such as GLOBAL also applies to the assignments after it.</summary>
    private static IEnumerable<string> ListNames(ImmutableArray<string> words)
    {
        var isGlobal = false;
        for (var position = 1; position < words.Length - 1; position++)
        {
            var word = words[position];
            if (word is "global" or "persist" or "persist_only" or "session" or "local")
                isGlobal = word is not ("session" or "local");
            if (words[position + 1] is not ("=" or ":=") || words[position - 1] is not ("set" or "," or "global" or "persist" or "persist_only"))
                continue;
            if (word.Split('.', 2) is ["@@global" or "@@persist" or "@@persist_only", var name])
                yield return name;
            else if (isGlobal && word[0] != '@')
                yield return word.Trim('`');
        }
    }
}
