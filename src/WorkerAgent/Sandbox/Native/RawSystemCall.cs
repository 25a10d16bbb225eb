using System.Runtime.InteropServices;

namespace Cavra.Actors.WorkerAgent.Sandbox.Native;

/// <summary>One native call made in a <see cref="ThreadIdentityScope"/>, with its arguments and result.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct RawSystemCall
{
    /// <summary>The system call number, or <see cref="ThreadIdentityScope.PosixSpawnCallNumber"/>.</summary>
    internal nint Number;
    internal nint Arg0;
    internal nint Arg1;
    internal nint Arg2;
    internal nint Arg3;
    internal nint Arg4;
    internal nint Arg5;

    /// <summary>The call's return value. For <c>posix_spawn</c>, it is 0 or -1.</summary>
    internal nint Result;

    /// <summary>The <c>errno</c> value, or 0 on success.</summary>
    internal int Error;

    /// <summary>1 if the following calls should run even when this one fails.</summary>
    internal int MayFail;
}
