using Cavra.Actors.Cli.Runs.AdHoc;


namespace Cavra.Actors.Cli.Tests.Shell;

public sealed class UndoConfirmationsTests
{
    private const string Confirmations = "restored /etc/a|kept the replaced version of /etc/a as /var/a|nginx.service: state restored (active)";

    [Theory]
    [InlineData(Confirmations, "")]
    [InlineData(Confirmations + "|app is DOWN and does not start|removed /etc/b", Confirmations + "|app is DOWN and does not start|removed /etc/b")]
    public void TryHold_AnythingUnexpected_ShowsEveryLineInOrder(string lines, string expected)
    {
        var confirmations = new UndoConfirmations();
        var shown = new List<string>();

        foreach (var line in lines.Split('|').Where(line => !confirmations.TryHold(line, () => shown.Add(line))))
            shown.Add(line);

        string.Join('|', shown).ShouldBe(expected);
    }
}
