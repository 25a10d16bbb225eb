namespace Cavra.Actors.Cli.Wrap.Sql.Psql;

/// <summary>The open <c>\if</c> blocks of one script. Their conditions use only variables, so they are known before anything is sent.</summary>
internal sealed class PsqlBranches
{
    private readonly Stack<Block> _blocks = [];

    /// <summary>Whether the current line runs.</summary>
    internal bool IsActive => _blocks.All(block => block.IsActive);

    internal static bool IsConditional(string command) => command is "if" or "elif" or "else" or "endif";

    /// <summary>Returns whether the command decides on a branch. Otherwise psql does not evaluate its arguments.</summary>
    internal bool Evaluates(string command) => command switch
    {
        "elif" => _blocks.TryPeek(out var block) && !block.IsDecided,
        "else" or "endif" => false,
        _ => IsActive,
    };

    /// <param name="condition">Null unless the command <see cref="Evaluates"/> it.</param>
    internal void Apply(string command, string? condition)
    {
        var isTrue = condition is not null && ParseCondition(command, condition);
        if (command == "if")
        {
            _blocks.Push(new(isTrue, IsDecided: isTrue || condition is null, HasElse: false));
            return;
        }

        if (!_blocks.TryPop(out var block) || (block.HasElse && command != "endif"))
            throw ClientScript.Refuse($@"a misplaced \{command}", @"Write \if, any \elif, one \else and \endif in this order.");
        if (command == "elif")
            _blocks.Push(new(isTrue, IsDecided: isTrue || block.IsDecided, HasElse: false));
        if (command == "else")
            _blocks.Push(new(!block.IsDecided, IsDecided: true, HasElse: true));
    }

    internal void CloseAll() => _blocks.Clear();

    internal void CheckClosed()
    {
        if (_blocks.Count > 0)
            throw ClientScript.Refuse(@"an \if without its \endif", "Close the block in the same file.");
    }

    private static bool ParseCondition(string command, string condition) => condition.StartsWith(':')
        ? throw ClientScript.Refuse($@"\{command} with a variable that is not set", "Pass it with -v, or test it with :{?NAME}.")
        : PsqlFormat.ParseBoolean($@"\{command}", condition);

    /// <param name="IsDecided">Whether no later branch can run.</param>
    private sealed record Block(bool IsActive, bool IsDecided, bool HasElse);
}
