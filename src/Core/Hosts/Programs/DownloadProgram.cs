using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;

namespace Cavra.Actors.Hosts.Programs;

/// <summary>Reads the calls of <c>curl</c> and <c>wget</c> that only fetch URLs into named files.</summary>
internal sealed class DownloadProgram : IHostProgram
{
    private static readonly OptionTable CurlOptions = new(
        undoOnly: "fsSLkvR46#gn =oHAemux --output= --fail --fail-with-body --silent --show-error --location --insecure --verbose --remote-time "
        + "--ipv4 --ipv6 --progress-bar --no-progress-meter --globoff --netrc --compressed --create-dirs --remove-on-error --header= --user-agent= "
        + "--referer= --user= --proxy= --noproxy= --max-time= --connect-timeout= --retry= --retry-delay= --retry-max-time= --retry-all-errors "
        + "--retry-connrefused --max-redirs= --max-filesize= --limit-rate= --proto= --tlsv1.2 --tlsv1.3 --cacert= --cert= --key= --resolve=");

    private static readonly OptionTable WgetOptions = new(
        undoOnly: "qvcS46 =nOTtU --output-document= --quiet --verbose --no-verbose --continue --server-response --show-progress --progress= "
        + "--timeout= --tries= --waitretry= --retry-connrefused --user-agent= --header= --user= --password= --no-check-certificate "
        + "--ca-certificate= --https-only --no-proxy --no-cache --limit-rate= --max-redirect=");

    public IEnumerable<string> Names => ["curl", "wget"];

    public ProgramSet GetSet(ProgramCall call) => ProgramSet.Deployments;

    public bool IsUndoExpected(ProgramCall call) =>
        call.Arguments.Any(word => NamesOutput(word.Start, call.Program == "curl" ? 'o' : 'O')) && !call.Arguments.Any(IsDiscard);

    public IEnumerable<HostOperation>? ReadOperations(ProgramCall call, OperationScope scope)
    {
        if (!scope.ReadsTrees || !IsUndoExpected(call))
            return null;
        if (call.HasUnknownArguments)
            throw new UnsupportedShellException($"an argument of {call.Program} that is computed at run time");
        var isCurl = call.Program == "curl";
        var arguments = (isCurl ? CurlOptions : WgetOptions).ParseForOperations(call.Arguments, scope, out var option)
            ?? throw new UnsupportedShellException($"'{call.Program} {option}', which can do more than download a file");
        var files = isCurl ? arguments.GetValues("o", "--output") : arguments.GetValues("O", "--output-document");
        if (files.Count == 0)
            return null;
        if (files.Exists(file => file.Text.Contains('#', StringComparison.Ordinal) || PathPatternReader.HasWildcard(file.Text)))
            throw new UnsupportedShellException($"a pattern in the output file of {call.Program}");
        return [.. files.Select(file => new HostOperation(HostOperationKind.Write, scope.ToPath(file)))];
    }

    private static bool NamesOutput(string word, char letter) => word switch
    {
        ['-', '-', ..] => word.StartsWith("--output", StringComparison.Ordinal),
        ['-', .. var letters] => letters.Contains(letter, StringComparison.Ordinal),
        _ => false,
    };

    private static bool IsDiscard(HostWord word) => word.Literal is "-" or "/dev/null" or "-O-" or "-qO-";
}
