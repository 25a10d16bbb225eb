using System.Buffers.Binary;
using System.Security.Cryptography;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Wrap.Calls;

internal enum CallEffect
{
    /// <summary>The server decides whether it can prove that the call only reads.</summary>
    Unknown,
    Change,
    Download,

    /// <summary>A read that the server cannot prove, and that gets only the read login.</summary>
    Read,
}

/// <summary>A call of a drop-in, translated into a request.</summary>
/// <param name="Fingerprint">The same for all calls with the same target, arguments, input and files.</param>
/// <param name="PrepareAsync">Uploads any files, and returns the request. It is not called if the call joins an earlier run.</param>
internal sealed record WrappedCall(string Ticket, string Fingerprint, Func<Task<CommandOfHandRequest>> PrepareAsync)
{
    internal CallEffect Effect { get; init; }

    /// <summary>Completes a successful run on this machine.</summary>
    internal Func<long, Task>? FinishAsync { get; init; }

    /// <summary>An exit code besides 0 after which <see cref="FinishAsync"/> runs.</summary>
    internal int? OtherSuccessCode { get; init; }

    /// <summary>Whether the run's output is that of Terraform, whose steps change nothing before their last approval.</summary>
    internal bool RunsModule { get; init; }

    /// <summary>Whether the output is for people, so that a masked or shortened one is still the call's result.</summary>
    internal bool ToleratesMasks { get; init; }

    /// <summary>Adds to the request if it is sent as a change.</summary>
    internal Action<CommandRequest>? CompleteChange { get; init; }

    /// <summary>Null if the run's output is the program's.</summary>
    internal ICallResult? Result { get; init; }

    /// <summary>Standard input that was silent when the call started, or null.</summary>
    internal Task<int>? LateInput { get; init; }

    /// <summary>Turns the worker's paths in the program's output into the caller's.</summary>
    internal Func<string, string>? TranslateOutput { get; init; }

    /// <param name="salt">Keeps the ledger from helping anyone guess a short secret in another wrapper.</param>
    internal static string ComputeFingerprint(string salt, IEnumerable<string> words, params IEnumerable<byte[]> contents)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        Span<byte> length = stackalloc byte[sizeof(int)];
        foreach (var part in contents.Prepend(Encoding.UTF8.GetBytes(string.Join('\0', words.Prepend(salt)))))
        {
            BinaryPrimitives.WriteInt32LittleEndian(length, part.Length);
            hash.AppendData(length);
            hash.AppendData(part);
        }

        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }
}

/// <summary>A failure that the real program would have had too, so it has that program's exit code, and does not stop the script.</summary>
internal sealed class ProgramFailureException(string message, int exitCode = ExitCodes.Failed) : CliFailureException(message, exitCode);
