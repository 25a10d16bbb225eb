namespace Cavra.Actors.Runbooks.Databases.Engines.MySql;

internal sealed class MySqlPromptRules : SqlPromptRules
{
    public override bool ErrorsAbortTransaction => false;

    public override bool HasSessionVariables => true;

    public override string? ApplyDelimiters(string text) => new MySqlDelimiters(text) switch
    {
        { IsUsed: false } => text,
        { IsOpen: true } => null,
        var script => script.Text + "\n;",
    };

    public override string? FindSettingKey(ImmutableArray<string> words, string uniqueKey) => words switch
    {
        ["use", _] => "use",
        // Assignments can depend on each other, so none replaces another.
        ["set", _, _, ..] => uniqueKey,
        _ => null,
    };
}
