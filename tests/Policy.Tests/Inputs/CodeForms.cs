using Cavra.Actors.CommandAnalysis.Code;

namespace Cavra.Actors.Inputs;

/// <summary>Builds an argument vector for each way that an interpreter accepts code, with the given text as the code.</summary>
internal static class CodeForms
{
    public static IEnumerable<string[]> Of(string program, InterpreterSyntax row, string text)
    {
        switch (program)
        {
            case "ssh" or "slogin" or "autossh" or "dbclient":
                return [[program, "host", text], [program, "-p", "22", "host", "true", text]];
            case "flock":
                return [[program, "-w", "5", "lock", "-c", text]];
            case "watch":
                return [[program, "-n", "1", text], [program, "ls", text]];
            case "parallel":
                return [[program, "-j", "2", text, ":::", "a"]];
        }

        var forms = new List<string[]>();
        forms.AddRange(row.Code.Where(_ => row.CodeAfter.Length == 0).Select(letter => new[] { program, "-" + letter, text }));
        forms.AddRange(row.CodeOptions.Select(name => new[] { program, name, text }));
        forms.AddRange(row.CodeOptions.Where(n => n.StartsWith("--", StringComparison.Ordinal)).Select(name => new[] { program, name + "=" + text }));
        if (row.Operands == CodeOperands.First)
            forms.Add([program, text, "file"]);
        else if (row.Operands is CodeOperands.Rest or CodeOperands.All or CodeOperands.Joined)
            forms.Add([program, "first", text]);
        if (row.CodeAfter.Length > 0)
            forms.Add([program, row.CodeAfter, text]);
        if (row.PlusIsCode)
            forms.Add([program, "+" + text]);
        return forms;
    }
}
