namespace Cavra.Actors.CommandAnalysis.Values;

/// <summary>Limits the work that is spent on the known values of one step, including its nested scripts.</summary>
internal sealed class ShellValueBudget
{
    private const int MaxWork = 8_000_000;

    private long _work;

    /// <param name="work">Roughly the number of characters or definitions that are processed.</param>
    public void Spend(int work)
    {
        if ((_work += work) > MaxWork)
            throw new TooManyShellValuesException();
    }
}

/// <summary>Thrown when not every known value of a command can be listed. The command analyzer catches it and fails closed.</summary>
internal sealed class TooManyShellValuesException : Exception;
