using Cavra.Actors.CommandAnalysis.Code;

namespace Cavra.Actors.Runbooks.Tests.Inputs;

/// <summary>Builds an argument vector for each way that an interpreter accepts code, with the given text as the code.</summary>
internal static class InterpreterArgvGenerator
{
    public static IEnumerable<string[]> CreateArgvVariants(string program, InterpreterSyntax syntax, string code)
    {
        switch (program)
        {
            case "ssh" or "slogin" or "autossh" or "dbclient":
                return [[program, "host", code], [program, "-p", "22", "host", "true", code]];
            case "flock":
                return [[program, "-w", "5", "lock", "-c", code]];
            case "watch":
                return [[program, "-n", "1", code], [program, "ls", code]];
            case "parallel":
                return [[program, "-j", "2", code, ":::", "a"]];
        }

        var variants = new List<string[]>();
        variants.AddRange(syntax.Code.Where(_ => syntax.CodeAfter.Length == 0).Select(letter => new[] { program, "-" + letter, code }));
        variants.AddRange(syntax.CodeOptions.Select(name => new[] { program, name, code }));
        variants.AddRange(syntax.CodeOptions.Where(n => n.StartsWith("--", StringComparison.Ordinal)).Select(name => new[] { program, name + "=" + code }));
        if (syntax.Operands == CodeOperands.First)
            variants.Add([program, code, "file"]);
        else if (syntax.Operands is CodeOperands.Rest or CodeOperands.All or CodeOperands.Joined)
            variants.Add([program, "first", code]);
        if (syntax.CodeAfter.Length > 0)
            variants.Add([program, syntax.CodeAfter, code]);
        if (syntax.PlusIsCode)
            variants.Add([program, "+" + code]);
        return variants;
    }
}
