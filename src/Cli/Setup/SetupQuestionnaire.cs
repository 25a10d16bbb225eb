using System.CommandLine;
using Cavra.Actors.Cli.Policy;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Installation.Keys;
using static Cavra.Actors.Cli.Setup.SetupAnswerReader;

namespace Cavra.Actors.Cli.Setup;

/// <summary>Collects and validates the answers from options, prompts and the current settings. It changes nothing.</summary>
internal sealed class SetupQuestionnaire(CliContext context, SetupOptions options, ParseResult parsed, ServerConfigurationFiles files)
{
    private const string Generate = "generate";
    private readonly SetupAnswerReader _reader = new(context, parsed);

    internal async Task<SetupAnswers> AskAsync()
    {
        try
        {
            return await CollectAnswersAsync();
        }
        catch (CliFailureException e) when (e.Code is null)
        {
            throw CliFailureException.WithCode("answer_invalid", e.Message, e.ExitCode);
        }
        catch (EndOfStreamException)
        {
            throw CliFailureException.WithCode("answer_invalid", "no answer was given, so nothing was changed.", ExitCodes.Usage);
        }
    }

    private async Task<SetupAnswers> CollectAnswersAsync()
    {
        if (files.IsManual && !parsed.GetValue(options.Force))
            throw RequireForce($"{files.GetPath("")} holds a manual installation. To let setup change it and keep its other settings, add --force.");
        if (new[] { options.ClientSecretFile, options.CliSecretFile, options.DatabaseFile }.Count(o => parsed.GetValue(o) == "-") > 1)
            throw CreateError("only one secret can come from standard input. Put the others in files.");
        var (tenant, environments) = (ReadTenant(), ReadEnvironments());
        var remoteWorker = _reader.ReadOption(options.RemoteWorker, null, CheckName);
        if (remoteWorker == new SetupWorkers(context, files).LocalName)
            throw CreateError($"{remoteWorker} is the local worker's name. Choose another --remote-worker.");
        var (url, publicUrl) = await AskUrlsAsync();
        var (certificate, certificateSource) = await AskCertificateAsync(url.IdnHost);
        var provider = await new ProviderQuestionnaire(context, options, parsed, files).AskAsync(publicUrl ?? url.GetLeftPart(UriPartial.Authority));
        var people = new AdminQuestionnaire(context, options, parsed, files);
        var (admins, isSinglePerson) = await people.AskAsync(hasProvider: provider is not null);
        return new SetupAnswers
        {
            Url = url,
            PublicUrl = publicUrl,
            CertificatePem = certificate,
            CertificateSource = certificateSource,
            Provider = provider,
            Admins = admins,
            IsSinglePerson = isSinglePerson,
            IsTeamOfTwo = await people.AskForTeamOfTwoAsync(isPossible: provider is null && admins.Length == 2),
            Preset = await AskPresetAsync(),
            Database = await ReadDatabaseAsync(),
            Tenant = tenant,
            Environments = environments,
            RemoteWorker = remoteWorker,
            HasLocalWorker = !(parsed.GetResult(options.NoLocalWorker) is { Implicit: false }
                ? parsed.GetValue(options.NoLocalWorker)
                : files.State["LOCAL_WORKER"] == "no"),
        };
    }

    private static string? CheckName(string text) =>
        WorkerCertificateAuthority.IsValidWorkerId(text) ? null : "must consist of letters, digits, dots, dashes and underscores";

    private string ReadTenant()
    {
        var tenant = _reader.ReadOption(options.Tenant, files.Tenant ?? (files.Host["CAVRA_ISSUER"] is null ? "default" : null), CheckName)
            ?? throw CreateError("pass --tenant with the tenant that this installation's users are in.");
        return files.Tenant is { } current && current != tenant && !parsed.GetValue(options.Force)
            ? throw RequireForce(
                $"the tenant is '{current}', and its runs and workers would not move to '{tenant}'. To change it anyway, add --force.")
            : tenant;
    }

    private string ReadEnvironments() => _reader.ReadOption(
        options.Environments, files.State["ENVIRONMENTS"] ?? "dev,staging,prod",
        list => Array.TrueForAll(list.Split(','), name => name is "dev" or "staging" or "prod") ? null : "must list dev, staging or prod, separated by commas")!;

    private async Task<string> AskPresetAsync()
    {
        // A manual installation already has a policy, which its new workers must match.
        var preset = files.Host["CAVRA_INITIAL_PRESET"] ?? (files.IsNew ? "team" : null);
        return _reader.ReadOption(options.Preset, preset, Check)
            ?? await _reader.AskAsync(options.Preset, "Policy preset: team (reads just run, a change needs one approval) or strict", null, Check);

        static string? Check(string name) => PolicyPresetCommand.Names.Contains(name) ? null : "must be team or strict";
    }

    private async Task<(Uri Own, string? Public)> AskUrlsAsync()
    {
        var current = Uri.TryCreate(files.Host["CAVRA_PUBLIC_URL"], UriKind.Absolute, out var url) ? url : null;
        var given = _reader.ReadOption(options.PublicUrl, null, CheckPublicUrl)?.TrimEnd('/');
        var publicUrl = given ?? files.ProxyUrl;
        var port = _reader.ReadOption(options.Port, files.Host["CAVRA_API_TLS__PORT"] ?? (given is null ? "443" : "9443"), text =>
            !ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) || number == 0 ? "must be a number from 1 to 65535"
            : number == files.HttpPort || number == files.WorkerPort ? "is one of the server's other ports"
            : null)!;
        var givenHost = parsed.GetValue(options.HostName) ?? (given is null ? null : files.HostName ?? new Uri(given).IdnHost);
        var host = await _reader.AskAsync(options.HostName.Name, givenHost, "Host name", files.HostName, name =>
            Uri.CheckHostName(name) == UriHostNameType.Unknown || name.Length > 253
                ? "must be a host name such as cavra.example.com, without a scheme or port"
                : null);
        var chosen = new UriBuilder(Uri.UriSchemeHttps, host.TrimEnd('.'), int.Parse(port, CultureInfo.InvariantCulture)).Uri;
        var isRenamed = current is not null && current.IdnHost != (publicUrl is null ? chosen : new Uri(publicUrl)).IdnHost;
        if (isRenamed && files.HasBuiltInAccounts && !parsed.GetValue(options.Force))
            throw RequireForce($"passkeys work only at {current!.Host}. To rename the server once `cavra user list` shows a password for everyone, add --force.");
        return (chosen, publicUrl == chosen.GetLeftPart(UriPartial.Authority) ? null : publicUrl);
    }

    private static string? CheckPublicUrl(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "https", UserInfo: "", Query: "", Fragment: "" }
            ? CheckWord(text)
            : "must be a URL such as https://cavra.example.com";

    private async Task<(string Pem, string? Source)> AskCertificateAsync(string hostName)
    {
        var now = context.Time.GetUtcNow();
        var path = parsed.GetValue(options.Certificate);
        var shouldGenerate = parsed.GetValue(options.GenerateCertificate);
        var certbot = Path.GetFullPath(files.GetPath($"../letsencrypt/live/{hostName}/fullchain.pem"));
        if (shouldGenerate && path is not null) throw CreateError("pass either --cert or --generate-cert.");
        if (path is null && parsed.GetValue(options.Key) is not null) throw CreateError("--key requires --cert.");
        if (path is null && files.ReadCertificateBundle() is { } current)
        {
            var isGenerated = ServerCertificateBundle.IsGenerated(current);
            var currentProblem = ServerCertificateBundle.FindProblem(current, hostName, now);
            // `cavra doctor` starts to warn at this point, and advises running setup.
            if (isGenerated && ServerCertificateBundle.FindProblem(current, hostName, now.AddDays(30)) is not null)
                currentProblem ??= "expires soon, so a new one is generated";
            if (currentProblem is null && (isGenerated || !shouldGenerate)) return (current, null);
            if (currentProblem is not null) context.Report($"The current certificate {currentProblem}.");
            if (shouldGenerate && !isGenerated && !parsed.GetValue(options.Force))
                throw RequireForce("--generate-cert would overwrite your own certificate and key. To do that, add --force.");
            if (!shouldGenerate && File.Exists(certbot)) path = certbot;
            else shouldGenerate |= isGenerated;
        }

        if (!shouldGenerate && path is null && files.IsNew) path = File.Exists(certbot) ? certbot : Generate;
        if (!shouldGenerate && path is null && !TerminalPrompt.IsAvailable(context))
            throw CreateError("pass --cert FILE and --key FILE, or --generate-cert for a trial.");
        if (!shouldGenerate) path ??= await _reader.AskAsync(options.Certificate, $"Certificate file, or `{Generate}` for a trial", null, _ => null);
        if (path is null or Generate) return (ServerCertificateBundle.Generate(hostName, now), null);
        var pem = await _reader.ReadFileAsync(path);
        if (path == certbot && parsed.GetValue(options.Key) is null)
            pem += "\n" + await _reader.ReadFileAsync(Path.Combine(Path.GetDirectoryName(certbot)!, "privkey.pem"));
        if (parsed.GetValue(options.Key) is not null || !pem.Contains("PRIVATE KEY-----", StringComparison.Ordinal))
            pem += "\n" + await _reader.ReadFileAsync(await _reader.AskAsync(options.Key, "Private key file", null, _ => null));
        return ServerCertificateBundle.FindProblem(pem, hostName, now) is { } problem
            ? throw CreateError($"{path} {problem}.")
            : (pem, Path.GetFullPath(path, context.CurrentDirectory));
    }

    private async Task<string?> ReadDatabaseAsync()
    {
        var database = await _reader.ReadSecretAsync(options.DatabaseFile, label: null);
        if (database is not null) database = PostgresUrlConverter.ToConnectionString(database);
        return database is not null && files.Database is { } current && current != database && files.State["DATABASE"] != SetupDatabase.Creating
            && !parsed.GetValue(options.Force)
            ? throw RequireForce("the server already has another database. To switch, add --force. If the new one is empty, setup then stops the server and moves the data.")
            : database;
    }
}
