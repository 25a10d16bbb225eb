using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Dumps;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Changes;
using Cavra.Actors.WorkerAgent.Databases.Engines;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Databases.Dumps;

/// <summary>Runs a program such as <c>pg_dump</c> in a sandbox that reaches only its database, and has only the read user's password.</summary>
internal sealed class DumpRunner
{
    private const string AuthorityFileName = "database-ca.pem";

    private static readonly string[] SystemAuthorityFiles = ["/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt"];

    private readonly DatabaseStepContext _context;
    private readonly DumpCommand _dump;
    private readonly DumpProgram _program;
    private readonly string? _path;

    /// <summary>Checks the command again, because it can have values of earlier steps.</summary>
    /// <exception cref="StepStartException">The command is refused.</exception>
    internal DumpRunner(DatabaseStepContext context, StepCommand command, bool isDownload)
    {
        var dump = DumpCommand.Parse(command.Argv, out var problem);
        if ((problem ?? dump!.FindProblem(context.Database, isDownload)) is { } refusal)
            throw new StepStartException(StepReason.PolicyDenied, refusal);

        _context = context;
        _dump = dump!;
        _program = context.Driver.Dumps!;
        _path = FindProgram(context.Engine.Dumps!.Programs.Prepend(_dump.Program));
    }

    private string MissingProgram => $"this worker lacks {_dump.Program}. Install it under /usr, as with `apt install {_program.Package}`";

    /// <summary>Returns why the dump would fail or be incomplete, with the fix, or null. It reads no rows.</summary>
    /// <exception cref="StepStartException">The login fails.</exception>
    internal async Task<DumpProblem?> FindProblemAsync(StepCommandRunner commands, TimeProvider time, CancellationToken cancellationToken)
    {
        if (_path is null)
            return new(MissingProgram);

        await using var connections = _context.CreateConnections(_context.Database.Reader);
        await using var session = await connections.OpenSessionAsync(_ => { }, cancellationToken);
        if (await _program.FindOmissionAsync(_dump, session, cancellationToken) is { } omission)
            return new(AddGrantAdvice(omission));

        var trials = new DumpTrialRunner(commands, time, options => CreateInvocation(_dump with { Options = [.. options] }, connections));
        var problem = await _program.TryAsync(
            _dump, session, (options, readLine) => trials.RunAsync(options, readLine, cancellationToken), cancellationToken);
        return problem is { NeedsRights: true } ? problem with { Message = AddGrantAdvice(problem.Message) } : problem;
    }

    /// <summary>Returns a line about what the dump cannot guarantee, or an empty text.</summary>
    internal async Task<string> FindWarningAsync(CancellationToken cancellationToken)
    {
        await using var connections = _context.CreateConnections(_context.Database.Reader);
        await using var session = await connections.OpenSessionAsync(_ => { }, cancellationToken);
        return await _program.FindWarningAsync(session, cancellationToken) is { } warning ? warning + "\n" : "";
    }

    /// <exception cref="StepStartException">This worker lacks the program, the login fails, or the dump would silently be incomplete.</exception>
    internal async Task<StepExecutionResult> RunAsync(StepCommandRunner commands, CancellationToken cancellationToken)
    {
        if (_path is null)
            throw new StepStartException(StepReason.SandboxError, MissingProgram);

        // The rights can have changed since the approval.
        await using (var session = await _context.Connections.OpenSessionAsync(_ => { }, cancellationToken))
        {
            if (await _program.FindOmissionAsync(_dump, session, cancellationToken) is { } omission)
                throw new StepStartException(StepReason.ExpectationFailed, AddGrantAdvice(omission));
            if (await _program.FindWarningAsync(session, cancellationToken) is { } warning)
                await _context.Invocation.Pump.WriteStatusAsync(warning + "\n");
        }

        return await commands.RunAsync(CreateInvocation(_dump, _context.Connections), cancellationToken);
    }

    private static string? FindProgram(IEnumerable<string> names) => names
        .SelectMany(name => BubblewrapArgumentBuilder.DefaultSearchPath.Split(':').Select(folder => Path.Combine(folder, name)))
        .FirstOrDefault(File.Exists);

    private string AddGrantAdvice(string problem) =>
        $"{problem}. For the SQL that allows it: {DatabaseGrantWriter.FormatCommand(_context.Database.Name, DatabaseOperation.Dumps)}";

    private CommandInvocation CreateInvocation(DumpCommand dump, DatabaseConnectionFactory connections)
    {
        var invocation = _context.Invocation;
        var connection = DescribeConnection(connections);
        var step = invocation.Step with
        {
            Command = new() { Argv = [_path!, .. _program.ListArguments(_path!, dump, connection)] },
            // The work folder, which is the default home, can have option files that earlier steps have written.
            Environment = invocation.Step.Environment.SetItems(_program.ListVariables(connection)).SetItem("HOME", "/tmp"),
            SecretEnvironment = [new(_program.PasswordVariable, connections.PasswordBytes)],
            Certificates = null,
        };
        return invocation with { Step = step, RecordStart = () => Task.CompletedTask, ConfigureSandbox = Confine };
    }

    private DumpConnection DescribeConnection(DatabaseConnectionFactory connections)
    {
        var database = _context.Database;
        var server = database.ToHost();
        var authorities = database.CertificateAuthority is null
            ? Array.Find(SystemAuthorityFiles, File.Exists) ?? SystemAuthorityFiles[0]
            : $"{ConnectorLaunch.FilesDirectory}/{AuthorityFileName}";
        return new(
            server.Address, server.Port, database.GetServerName(), connections.User, connections.Options,
            connections.VerifiesServer ? authorities : null);
    }

    /// <summary>Like an SSH client, the program is not the step's own, so it also reaches its server under a profile without a network.</summary>
    private SandboxRequest Confine(SandboxRequest request) => request with
    {
        Profile = request.Profile.AllowsNetwork ? request.Profile : SandboxProfile.FindByName("prod-standard")!,
        Network = [_context.Route.SandboxTarget],
        Credentials = [],
        Files = _context.Database.CertificateAuthority is { } pem ? [new(AuthorityFileName, pem)] : [],
    };
}
